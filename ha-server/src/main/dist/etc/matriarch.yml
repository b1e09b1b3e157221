# One Matriarch node. Every node of a cluster has a file of its own; scope, namespace and the store are
# the same in all of them, name and addresses differ. Instead of one file a directory of them may be
# named. Variables such as PATRONI_NAME or PATRONI_SUPERUSER_PASSWORD count more than a file.
#
# `matriarch --validate-config FILE` names everything that is wrong with a file. SIGHUP, or a POST to
# /reload, has it read again; what counts only from the next start on is named in the log then.

scope: demo                 # name of the cluster
#namespace: service         # first part of the path of all keys in the store
name: node1                 # name of this node, unique in the cluster

restapi:
  listen: 0.0.0.0:8008
  connect_address: 10.0.0.1:8008      # where the other members reach it
  #authentication:          # who changes something must know these
  #  username: operator
  #  password: change-me-first
  #certfile: /etc/matriarch/node1.crt # with it the API speaks HTTPS; read again at every reload
  #keyfile: /etc/matriarch/node1.key  # by default in certfile
  #keyfile_password: change-me-too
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
#ctl:
#  authentication:          # by default those of restapi
#    username: operator
#    password: change-me-first
#  cacert: /etc/matriarch/ca.crt
#  certfile: /etc/matriarch/node1.crt
#  keyfile: /etc/matriarch/node1.key
#  insecure: false          # true: certificates of members are not verified by tools

# For etcd (3.4 or newer) write etcd3 instead; its servers' usual port is 2379. With TLS it has
# protocol: https, cacert, cert and key beside hosts; with users username and password.
zookeeper:
  hosts:
    - 10.0.0.11:2181
    - 10.0.0.12:2181
    - 10.0.0.13:2181
  # tick_time: 2000         # milliseconds, the servers' longest tickTime; a ttl below ten needs a shorter one

# Read only by the node that creates the cluster.
bootstrap:
  dcs:                      # first dynamic configuration; lives in the store from then on
    ttl: 30                 # seconds a leader may be silent before another takes over
    loop_wait: 10
    retry_timeout: 10
    fast_failover: on       # replaces a primary whose machine is gone in about two seconds. Without
                            # synchronous_mode, a network outage of that length can then lose commits
    maximum_lag_on_failover: 1048576    # bytes; who is further behind does not take over
    postgresql:
      use_pg_rewind: true
      parameters:
        max_connections: 100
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
  listen: 0.0.0.0:5432
  connect_address: 10.0.0.1:5432      # where clients and the other members reach it
  data_dir: /var/lib/postgresql/demo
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
      password: change-me
      #sslmode: verify-full
      #sslrootcert: /etc/matriarch/ca.crt
    replication:
      username: replicator
      password: change-me-too
    #rewind:                # by default the superuser
    #  username: rewinder
    #  password: change-me-as-well
  parameters:
    shared_buffers: 128MB
  pg_hba:
    - local all all peer
    - host replication replicator 10.0.0.0/24 scram-sha-256
    - host all all 10.0.0.0/24 scram-sha-256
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
