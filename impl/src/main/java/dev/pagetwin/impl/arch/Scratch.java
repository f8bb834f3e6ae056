package dev.pagetwin.impl.arch;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.apiguardian.api.API;

/**
 * Marks a field on whose earlier value no hook depends, such as a statistic or a scratch buffer. It may be in the
 * design or in an object that the design holds. The checker does not look for leaks in it, lets any method change it,
 * and does not take it for state in an exhaustive search. That search leaves out a property or {@code leakedTags} that
 * reads it. A PASS lists these fields and methods as not tested.
 */
@API(status = API.Status.MAINTAINED, since = "5.0")
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.FIELD)
public @interface Scratch {}
