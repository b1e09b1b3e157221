package io.matriarch.spring.autoconfigure;

import io.matriarch.core.api.LeadershipPermit;
import io.matriarch.core.api.NotLeadingException;
import io.matriarch.spring.LeaderOnly;
import io.matriarch.spring.Leadership;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Optional;
import java.util.Set;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Puts the check of leadership around {@link LeaderOnly} methods. */
final class LeaderOnlyPostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor
    implements Leadership {
  @SuppressWarnings("ThreadLocalUsage") // One for each application, and emptied after each call.
  private final ThreadLocal<LeadershipPermit> current = new ThreadLocal<>();

  private final Set<String> elections;
  private final BeanFactory beans;

  LeaderOnlyPostProcessor(Set<String> elections, BeanFactory beans) {
    this.elections = elections;
    this.beans = beans;
    advisor =
        new DefaultPointcutAdvisor(
            new AnnotationMatchingPointcut(null, LeaderOnly.class, true),
            (MethodInterceptor) this::invoke);
    setProxyTargetClass(true);
    // Around a transaction, so that its commit is waited for; inside of @Async and @Scheduled.
    setBeforeExistingAdvisors(true);
    setOrder(LOWEST_PRECEDENCE - 2);
  }

  /** A method that no proxy can guard would run in every process. */
  @Override
  public Object postProcessBeforeInitialization(Object bean, String beanName) {
    ReflectionUtils.doWithMethods(
        ClassUtils.getUserClass(bean),
        method -> {
          if (method.getReturnType() != void.class
              || (method.getModifiers() & (Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL))
                  != 0) {
            throw wrong(
                method,
                "the method cannot be skipped; make it void, and not private, static or final");
          }
          electionOf(method);
        },
        method -> AnnotatedElementUtils.hasAnnotation(method, LeaderOnly.class));
    return bean;
  }

  private String electionOf(Method method) {
    String name = AnnotatedElementUtils.findMergedAnnotation(method, LeaderOnly.class).value();
    if (name.isEmpty() && elections.size() == 1) {
      return elections.iterator().next();
    }
    if (!elections.contains(name)) {
      throw wrong(
          method,
          "'%s' is none of the elections %s; name one, or set matriarch.elections.NAME.ttl"
              .formatted(name, elections));
    }
    return name;
  }

  private Object invoke(MethodInvocation call) throws Throwable {
    String name =
        electionOf(
            AopUtils.getMostSpecificMethod(
                call.getMethod(), AopUtils.getTargetClass(call.getThis())));
    ManagedElection election =
        beans.getBean(ElectionRegistrar.beanName(name), ManagedElection.class);
    Optional<LeadershipPermit> permit = election.enter();
    if (permit.isEmpty()) {
      return null;
    }
    LeadershipPermit outer = current.get();
    try {
      current.set(permit.get());
      return call.proceed();
    } finally {
      if (outer == null) {
        current.remove();
      } else {
        current.set(outer);
      }
      election.leave();
    }
  }

  @Override
  public LeadershipPermit permit() {
    return Optional.ofNullable(current.get())
        .orElseThrow(
            () ->
                new NotLeadingException(
                    "this thread is in no @LeaderOnly method; call one from outside of its bean"));
  }

  private static IllegalArgumentException wrong(Method method, String remedy) {
    return new IllegalArgumentException(
        "@LeaderOnly on " + ClassUtils.getQualifiedMethodName(method) + ": " + remedy);
  }
}
