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
