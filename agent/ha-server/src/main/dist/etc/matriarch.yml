# Example configuration of one Matriarch node. /opt/matriarch/docs/install-etcd.md shows how to
# create the certificates, fill in the three passwords and prepare pgBackRest. Each node needs its
# own name, addresses and data_dir. /opt/matriarch/docs/configuration.md describes every key.
# Environment variables such as PATRONI_NAME or PATRONI_SUPERUSER_PASSWORD override this file.
#
# Check the file with `matriarch --validate-config FILE`, and apply changes with
# `systemctl reload matriarch`. The log then names any keys that need a restart of the agent.

scope: demo                 # name of the cluster
#namespace: service         # prefix of all keys in the store
name: node1                 # name of this node, unique in the cluster

restapi:
  listen: 10.0.0.1:8008
  connect_address: 10.0.0.1:8008      # address at which the other members reach this API
  authentication:           # required for requests that change something; same on all nodes
    username: operator
    password:
  certfile: /etc/matriarch/node.crt   # enables HTTPS; the file is read again at each reload
  keyfile: /etc/matriarch/node.key
  #keyfile_password: secret
  #cafile: /etc/matriarch/ca.crt      # CA that verifies client certificates
  #verify_client: optional  # none, optional (for requests that change something) or required
  #ciphers: ECDHE-RSA-AES256-GCM-SHA384
  #allowlist:               # hosts and networks that may send changes
  #  - 10.0.0.0/24
  #allowlist_include_members: true
  #http_extra_headers:
  #  X-Node: node1
  #https_extra_headers:
  #  Strict-Transport-Security: max-age=31536000
  #server_tokens: Minimal   # Original, ProductOnly or Minimal

# How this agent and matriarchctl connect to the REST API of other members.
ctl:
  cacert: /etc/matriarch/ca.crt
  certfile: /etc/matriarch/node.crt   # the agent verifies other members only if this is set
  keyfile: /etc/matriarch/node.key
  #authentication:          # defaults to restapi.authentication
  #  username: operator
  #  password: secret
  #insecure: false          # if true, matriarchctl does not verify the members' certificates

# The store (DCS). For ZooKeeper, Consul or Kubernetes, see /opt/matriarch/docs/stores.md.
etcd3:
  hosts: ['10.0.0.1:2379', '10.0.0.2:2379', '10.0.0.3:2379']
  protocol: https
  cacert: /etc/matriarch/ca.crt
  cert: /etc/matriarch/node.crt
  key: /etc/matriarch/node.key

# Only the node that creates the cluster reads this section.
bootstrap:
  dcs:                      # initial dynamic configuration; change it later with edit-config
    synchronous_mode: quorum    # a commit waits for a replica, so a failover does not lose it
    synchronous_majority: true  # with three or more databases, it waits for a majority of them
    fast_failover: true     # replaces a primary whose machine is gone within a few seconds
    #failsafe_mode: true    # keep the primary up in a store outage if all members respond
    #ttl: 30                # seconds until the leader lock expires unless it is renewed
    postgresql:
      use_pg_rewind: true
      parameters:
        archive_mode: 'on'
        archive_command: pgbackrest --stanza=demo archive-push "%p"
        archive_timeout: 60
      recovery_conf:
        restore_command: pgbackrest --stanza=demo archive-get %f "%p"
  # A restored cluster uses the original's archive and subscriptions only if you set archive_owner.
  #method: restore          # by default initdb
  #restore:
  #  command: /usr/bin/pgbackrest --stanza=demo restore
  #  no_params: true
  #  recovery_conf:
  #    recovery_target_timeline: latest
  #post_bootstrap: /usr/local/bin/fill         # receives a connection string
  initdb:
    - encoding: UTF8
    - data-checksums

postgresql:
  listen: 10.0.0.1:5432
  connect_address: 10.0.0.1:5432      # address at which clients and replicas reach PostgreSQL
  data_dir: /var/lib/postgresql/node1
  bin_dir: /usr/lib/postgresql/15/bin # by default the PATH is searched
  #bin_name:                # alternative file names of PostgreSQL's programs
  #  pg_rewind: pg_rewind
  #config_dir: /etc/postgresql/demo   # by default the data directory
  #custom_conf: /etc/postgresql/demo/custom.conf  # included instead of the original configuration
  #proxy_address: 10.0.0.1:6432       # connection pooler to publish in the store
  #use_unix_socket: true
  #use_unix_socket_repl: true
  #krbsrvname: postgres
  #use_pg_rewind: true      # this key and the next can also be in the dynamic configuration
  #pg_ctl_timeout: 60
  #callbacks:               # run after an event, with the event, role and cluster name as arguments
  #  on_role_change: /usr/local/bin/announce   # also on_start, on_stop, on_restart, on_reload
  #pre_promote: /usr/local/bin/may-i-lead      # a nonzero exit code cancels the promotion
  #before_stop: /usr/local/bin/drain
  #create_replica_methods:  # tried in this order
  #  - pgbackrest
  #  - basebackup
  #pgbackrest:
  #  command: /usr/bin/pgbackrest --stanza=demo --delta restore
  #  keep_data: true        # leave the existing data in place for the command
  #  no_params: true        # do not pass --scope, --datadir and similar arguments
  #basebackup:              # options of pg_basebackup
  #  - max-rate: 100M
  #  - checkpoint: fast
  #rewind:                  # options of pg_rewind
  #  - debug
  #remove_data_directory_on_rewind_failure: true      # delete the old data instead of keeping it
  #remove_data_directory_on_diverged_timelines: true
  #copy_patience: 300          # seconds without progress until a rewind or clone is cancelled
  #pgpass: /var/lib/postgresql/pgpass # password file to write; by default next to the data directory
  #server_log: /var/log/postgresql/demo.log # PostgreSQL's standard error
  authentication:
    superuser:
      username: postgres
      password:
      sslmode: verify-full
      sslrootcert: /etc/matriarch/ca.crt
    replication:
      username: replicator
      password:
      sslmode: verify-full
      sslrootcert: /etc/matriarch/ca.crt
    #rewind:                # by default the superuser
    #  username: rewinder
    #  password: secret
  parameters:
    ssl: 'on'
    ssl_cert_file: /etc/matriarch/node.crt
    ssl_key_file: /etc/matriarch/node.key
  pg_hba:
    - local all all peer
    - hostssl replication replicator samenet scram-sha-256
    - hostssl all all samenet scram-sha-256
  #pg_ident:
  #  - local root postgres
  #parameters_replica:      # parameters for one role; the suffixes _primary and _standby_leader also exist
  #  max_standby_streaming_delay: 60s
  #recovery_conf:
  #  restore_command: cp /archive/%f %p

# The leash is a watchdog process that stops the primary if this agent is killed or frozen.
# The packages include it as a compiled program. Otherwise the agent compiles it at the first
# start, or falls back to a shell script if there is no compiler.
#leash: on                  # on, off or required (do not lead without the compiled leash)

#watchdog:                  # device that resets the leader's machine if this agent dies or freezes
#  mode: automatic          # off, automatic or required (do not lead without the device)
#  device: /dev/watchdog
#  safety_margin: 5         # reset this many seconds before the leader lock expires; -1 means ttl/2

#pgbouncer:                 # points a PgBouncer at the primary, and pauses it during a switchover
#  include_file: /etc/pgbouncer/matriarch.ini   # add %include with this path at the end of pgbouncer.ini
#  host: /var/run/postgresql
#  port: 6432

#tags:
#  nofailover: true         # never becomes leader
#  noloadbalance: true      # the health check /replica returns 503
#  clonefrom: true          # new replicas prefer to copy from this member

#log:
#  level: INFO              # DEBUG, INFO, WARNING, ERROR or CRITICAL
#  traceback_level: DEBUG   # log stack traces if this level is at least as severe as level
#  type: plain              # or json
#  format: '%(asctime)s %(levelname)s: %(message)s'   # for json also a list of fields
#  dateformat: '%Y-%m-%d %H:%M:%S'
#  static_fields:           # for json only
#    app: demo
#  dir: /var/log/matriarch  # write patroni.log here instead of logging to standard error
#  file_num: 4              # number of rotated files to keep
#  file_size: 25000000
#  mode: 0640
#  max_queue_size: 1000     # lines that may wait to be written; more are dropped
#  loggers:
#    io.matriarch.postgres: DEBUG
