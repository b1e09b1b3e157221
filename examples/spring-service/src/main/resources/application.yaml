matriarch:
  store:
    type: etcd3
    settings:
      hosts: 127.0.0.1:2379
  elections:
    report:
      ttl: 10s
  datasource:
    cluster: orders
    database: orders
    username: app

management:
  endpoints.web.exposure.include: health,metrics
  endpoint.health.show-details: always
