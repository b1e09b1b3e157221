package io.matriarch.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs a bean's method only while this process leads, and skips the call otherwise. Meant for
 * {@code Scheduled} methods. {@link Leadership#permit} gives the method its fencing term.
 *
 * <p>The last turn of a {@code Scheduled} method is remembered under the names of bean and method.
 * A new leader runs an overdue turn once, and none before it is due. A call of the application's
 * own is no turn, and always runs on the leader. A shutdown keeps the lease while Spring waits for
 * the job.
 *
 * <p>With {@code matriarch.store.type=jdbc}, each writing transaction on the method's thread
 * commits only in the current term, and that of a {@code Transactional} job also notes its turn. A
 * transaction that cannot be fenced is logged as a warning.
 *
 * <p>When the leadership ends, the method's thread is interrupted, and the lease is released only
 * after the method has returned. The method must be {@code void}, and neither private, static nor
 * final, or the application does not start. As with Spring's own annotations, a call from within
 * the same bean passes by the check.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface LeaderOnly {
  /** {@return a name below {@code matriarch.elections}} May be left out if there is only one. */
  String value() default "";
}
