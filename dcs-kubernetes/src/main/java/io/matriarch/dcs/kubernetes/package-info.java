/**
 * Uses the Kubernetes API as the DCS (distributed configuration store). Clusters use the same
 * annotations and labels as Patroni, and elections can use a Lease object instead. Applications
 * open this store with {@code Stores.connect("kubernetes", settings)}.
 *
 * <h2>Elections on a Lease</h2>
 *
 * <p>With the setting {@code use_lease}, an election uses the Lease object that has the election's
 * name in the pod's namespace. The store writes the same fields as client-go and fabric8. A Lease
 * holds neither members nor documents, so such an election cannot be paused, and a PostgreSQL
 * cluster cannot use a Lease.
 *
 * <p>The service account needs the RBAC verbs {@code get}, {@code list}, {@code watch}, {@code
 * create} and {@code patch} on {@code leases}. If a connection has more than 16 elections, the
 * further elections share one watch of the whole namespace. In that case, do not restrict the
 * permissions with {@code resourceNames}.
 *
 * <h2>Endpoints</h2>
 *
 * <p>When the Kubernetes controller manager starts, it deletes Endpoints objects that have no
 * Service. The store protects its objects as follows, where {@code SCOPE} is the cluster's name:
 *
 * <ul>
 *   <li>{@code SCOPE-config}, {@code SCOPE-sync} and {@code SCOPE-failover} have the annotation
 *       {@code control-plane.alpha.kubernetes.io/leader}, which prevents the deletion. Each also
 *       gets a headless Service, if the service account is allowed to create it.
 *   <li>The leader lock, {@code SCOPE}, is protected by the Service of the same name, which you
 *       create. While that Service is missing, the members set the same annotation on the lock. The
 *       annotation hides the primary's address, so the members remove it within {@code loop_wait}
 *       after the Service is created.
 * </ul>
 *
 * <h2>Other behavior</h2>
 *
 * <ul>
 *   <li>Annotations with the prefix {@code matriarch.io/} hold terms (fencing tokens) and versions.
 *       Terms are derived from resource versions, so they decrease if the etcd of Kubernetes is
 *       restored from a backup.
 *   <li>A new leader removes the leader's role label from the pods of the other members. The leader
 *       also removes the role label of a replica whose machine does not answer a TCP connection to
 *       its REST API.
 *   <li>A routine read uses the data from the watch only if the watch has since delivered a newer
 *       lease renewal, which proves that the watch still works.
 *   <li>The store rereads the service account's token every minute. A reload also rereads the
 *       kubeconfig file, but rejects a change of the API server.
 *   <li>One daemon thread of the JDK's HTTP client may keep running after {@code close()}, until
 *       the next garbage collection.
 * </ul>
 */
package io.matriarch.dcs.kubernetes;
