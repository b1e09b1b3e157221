# A role and the cluster's ca.crt are enough. Give MEMBERS, such as https://node1:8008,https://node2:8008,
# and MATRIARCH_DATASOURCE_PASSWORD in the environment.
matriarch:
  datasource:
    members: ${MEMBERS}
    database: orders
    username: app
    properties:
      sslmode: verify-full
      sslrootcert: ca.crt

management:
  endpoints.web.exposure.include: health,metrics
  endpoint.health.show-details: always

---
# The election for the reports is held in that database.
spring.config.activate.on-profile: reports
matriarch:
  store:
    type: jdbc
  elections:
    report:
      ttl: 10s
