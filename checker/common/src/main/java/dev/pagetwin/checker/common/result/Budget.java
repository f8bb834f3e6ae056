package dev.pagetwin.checker.common.result;

import java.time.Duration;
import org.checkerframework.checker.nullness.qual.Nullable;

/** How long to search: a time, a number of steps, or neither for the target's default. */
public record Budget(@Nullable Duration time, @Nullable Long steps) {
    public static final Budget DEFAULT = new Budget(null, null);
}
