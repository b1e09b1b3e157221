package io.matriarch.dcs.etcd;

import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverRegistry;
import io.grpc.internal.DnsNameResolverProvider;
import io.grpc.internal.PickFirstLoadBalancerProvider;

/**
 * The two parts of gRPC that our clients ask for by name. gRPC lists them in service files, which
 * those of its other jars overwrite in a jar that is shaded with defaults. Thread safe.
 */
final class GrpcProviders {
  static final String RESOLVER = "dns";
  static final String BALANCER = "pick_first";

  private GrpcProviders() {}

  /** Leaves an application's own providers in force. */
  static synchronized void addMissing() {
    NameResolverRegistry resolvers = NameResolverRegistry.getDefaultRegistry();
    if (resolvers.getProviderForScheme(RESOLVER) == null) {
      resolvers.register(new DnsNameResolverProvider());
    }
    LoadBalancerRegistry balancers = LoadBalancerRegistry.getDefaultRegistry();
    if (balancers.getProvider(BALANCER) == null) {
      balancers.register(new PickFirstLoadBalancerProvider());
    }
  }
}
