package dev.pagetwin.impl.arch;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.apiguardian.api.API;

/**
 * Marks a method of a design as a condition that must be reached: it must return true after at least one step of
 * some run.
 * The method returns {@code boolean} and changes nothing. It takes no argument, or the specification's {@code Machine}.
 * Reports use its name, with a capital first letter.
 */
@API(status = API.Status.MAINTAINED, since = "1.1")
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Sometimes {}
