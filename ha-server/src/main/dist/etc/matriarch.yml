# One Matriarch node, as /opt/matriarch/docs/install-etcd.md sets it up. That guide makes the certificates, replaces the three
# passwords and prepares pgBackRest. The files of a cluster's nodes differ in name, addresses and data_dir.
# Variables such as PATRONI_NAME or PATRONI_SUPERUSER_PASSWORD override the file.
#
# `matriarch --validate-config FILE` checks it. `systemctl reload matriarch` reads it again, and the log
# then names the keys that need a restart of the agent.

scope: demo                 # name of the cluster
#namespace: service         # first part of the path of all keys in the store
name: node1                 # name of this node, unique in the cluster

restapi:
  listen: 10.0.0.1:8008
  connect_address: 10.0.0.1:8008      # where the other members reach it
  authentication:           # for requests that change something; the same on all nodes
    username: operator
    password: change-me-1
  certfile: /etc/matriarch/node.crt   # turns HTTPS on; read again at every reload
  keyfile: /etc/matriarch/node.key
  #keyfile_password: secret
  #cafile: /etc/matriarch/ca.crt      # who signs the certificates of clients
  #verify_client: optional  # none, optional (for requests that change something) or required
  #ciphers: ECDHE-RSA-AES256-GCM-SHA384
  #allowlist:               # from where something may be changed
  #  - 10.0.0.0/24
  #allowlist_include_members: true
  #http_extra_headers:
  #  X-Node: node1
  #https_extra_headers:
  #  Strict-Transport-Security: max-age=31536000
  #server_tokens: Minimal   # Original, ProductOnly or Minimal

# How this node, and tools for operators, ask the REST API of other members.
ctl:
  cacert: /etc/matriarch/ca.crt
  certfile: /etc/matriarch/node.crt   # without it the agent does not verify the other members
  keyfile: /etc/matriarch/node.key
  #authentication:          # by default that of restapi
  #  username: operator
  #  password: secret
  #insecure: false          # true: matriarchctl does not verify the members

# The store. Instead of etcd3, the section may be zookeeper, consul or kubernetes: see /opt/matriarch/docs/stores.md.
etcd3:
  hosts: ['10.0.0.1:2379', '10.0.0.2:2379', '10.0.0.3:2379']
  protocol: https
  cacert: /etc/matriarch/ca.crt
  cert: /etc/matriarch/node.crt
  key: /etc/matriarch/node.key

# Read only by the node that creates the cluster.
bootstrap:
  dcs:                      # first dynamic configuration; lives in the store from then on
    synchronous_mode: true  # a commit waits for a replica, so a failover does not lose it
    fast_failover: true     # replaces a primary whose machine is gone within a few seconds
    #synchronous_mode_strict: true      # commits wait while there is no replica
    #failsafe_mode: true    # the primary goes on without the store, while all members answer
    #ttl: 30                # seconds for which the leader lock lasts without a renewal
    postgresql:
      use_pg_rewind: true
      parameters:
        archive_mode: 'on'
        archive_command: pgbackrest --stanza=demo archive-push "%p"
        archive_timeout: 60
      recovery_conf:
        restore_command: pgbackrest --stanza=demo archive-get %f "%p"
  # A restored cluster does not archive into the stanza that it came from; see archive_owner in /opt/matriarch/docs/archive.md.
  #method: restore          # by default initdb
  #restore:
  #  command: /usr/bin/pgbackrest --stanza=demo restore
  #  no_params: true
  #  recovery_conf:
  #    recovery_target_timeline: latest
  #post_bootstrap: /usr/local/bin/fill         # gets a connection string
  initdb:
    - encoding: UTF8
    - data-checksums

postgresql:
  listen: 10.0.0.1:5432
  connect_address: 10.0.0.1:5432      # where clients and the other members reach it
  data_dir: /var/lib/postgresql/node1
  bin_dir: /usr/lib/postgresql/15/bin # without it the programs are looked for on the PATH
  #bin_name:                # where the programs have other names
  #  pg_rewind: pg_rewind
  #config_dir: /etc/postgresql/demo   # by default the data directory
  #custom_conf: /etc/postgresql/demo/custom.conf  # included instead of the original configuration
  #proxy_address: 10.0.0.1:6432       # a connection pool that clients are told of
  #use_unix_socket: true
  #use_unix_socket_repl: true
  #krbsrvname: postgres
  #use_pg_rewind: true      # these two may stand in the dynamic configuration as well
  #pg_ctl_timeout: 60
  #callbacks:               # told after the event: command, action, role, name of the cluster
  #  on_role_change: /usr/local/bin/announce   # also on_start, on_stop, on_restart, on_reload
  #pre_promote: /usr/local/bin/may-i-lead      # anything but exit code 0 forbids a promotion
  #before_stop: /usr/local/bin/drain
  #create_replica_methods:  # tried in this order
  #  - pgbackrest
  #  - basebackup
  #pgbackrest:
  #  command: /usr/bin/pgbackrest --stanza=demo --delta restore
  #  keep_data: true        # it works on what is there
  #  no_params: true        # it gets no --scope, --datadir and so on
  #basebackup:              # options of pg_basebackup
  #  - max-rate: 100M
  #  - checkpoint: fast
  #rewind:                  # options of pg_rewind
  #  - debug
  #remove_data_directory_on_rewind_failure: true      # else such data are put aside
  #remove_data_directory_on_diverged_timelines: true
  #copy_patience: 300          # s without progress after which a rewind or a copy is ended
  #pgpass: /var/lib/postgresql/pgpass # password file to write; by default beside the data directory
  #server_log: /var/log/postgresql/demo.log # what the server says at its start; by default likewise
  authentication:
    superuser:
      username: postgres
      password: change-me-2
      sslmode: verify-full
      sslrootcert: /etc/matriarch/ca.crt
    replication:
      username: replicator
      password: change-me-3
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
  #parameters_replica:      # also _primary and _standby_leader; likewise pg_hba_ and pg_ident_
  #  max_standby_streaming_delay: 60s
  #recovery_conf:
  #  restore_command: cp /archive/%f %p

#leash: on                  # on, off, or required: no leadership without it. A small program that
                            # ends the server if this agent dies or freezes while it is primary;
                            # a release brings it. Else it is compiled at the first start; without a
                            # compiler it is a script, which is not enough where it is required

#watchdog:                  # the machine's device, which resets it if this agent dies or freezes
#  mode: automatic          # off, automatic, or required: no leadership without it
#  device: /dev/watchdog
#  safety_margin: 5         # seconds between the reset and the end of the lease; -1: half of ttl

#pgbouncer:                 # points a PgBouncer at the primary, and pauses it during a switchover
#  include_file: /etc/pgbouncer/matriarch.ini   # pgbouncer.ini ends with %include and this path
#  host: /var/run/postgresql
#  port: 6432

#tags:
#  nofailover: true         # never becomes leader
#  noloadbalance: true      # /replica says no
#  clonefrom: true          # preferred source of new copies

#log:
#  level: INFO              # DEBUG, INFO, WARNING, ERROR or CRITICAL
#  traceback_level: DEBUG   # stack traces are shown if everything of this level is logged
#  type: plain              # or json
#  format: '%(asctime)s %(levelname)s: %(message)s'   # for json also a list of fields
#  dateformat: '%Y-%m-%d %H:%M:%S'
#  static_fields:           # for json only
#    app: demo
#  dir: /var/log/matriarch  # by default to standard error; the file is called patroni.log
#  file_num: 4              # how many older ones are kept
#  file_size: 25000000
#  mode: 0640
#  max_queue_size: 1000     # lines that may wait to be written; more are dropped
#  loggers:
#    io.matriarch.postgres: DEBUG
