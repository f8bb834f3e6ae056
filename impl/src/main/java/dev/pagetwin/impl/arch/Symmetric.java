package dev.pagetwin.impl.arch;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.apiguardian.api.API;

/**
 * Declares that a design treats all processes, page frames and swap slots alike: it may use their numbers as keys, but
 * never orders, hashes or prefers them. {@code explore} then visits only one of the states that differ just in these
 * numbers.
 *
 * <p>{@code explore} tests the declaration on renamed runs, and refuses one that it finds false. A subclass must
 * declare it again.
 */
@API(status = API.Status.MAINTAINED, since = "2.1")
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Symmetric {}
