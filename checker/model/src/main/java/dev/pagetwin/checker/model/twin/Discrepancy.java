package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.ThrowSite;
import dev.pagetwin.spec.Result;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What is wrong in a {@link Difference}, as data. A difference also has its two values as text, as a
 * counterexample file records them. The tags and the data of a page are only there, as hexadecimal digits.
 */
@API(status = API.Status.EXPERIMENTAL, since = "4.0")
public sealed interface Discrepancy {
    /** The names of the pages, addresses and slots in the implementation's value, such as {@code p0}, in order. */
    Set<String> symbols();

    /**
     * A part of the state has a wrong value. This is also the kind for whatever the other two kinds do not cover.
     *
     * @param isForeignValue whether a page holds data or tags that the program did not store, whether or not a step has
     *     read them. A wrong 0 does not count
     */
    record WrongState(Set<String> symbols, boolean isForeignValue) implements Discrepancy {
        public WrongState {
            symbols = Collections.unmodifiableSet(new LinkedHashSet<>(symbols));
        }
    }

    /** The step has returned {@code found}, but the specification returns {@code expected}. */
    record WrongResult(Result expected, Result found) implements Discrepancy {
        @Override
        public Set<String> symbols() {
            return Set.of();
        }

        /** Whether the program has read a wrong tag or value. A wrong 0 does not count. */
        boolean isForeignValue() {
            return expected instanceof Result.Value && found instanceof Result.Value read && read.value() != 0;
        }
    }

    /**
     * The implementation has thrown an exception.
     *
     * @param type the simple name of the exception's class. Empty if the printed value does not begin with that name
     * @param site the line that has thrown. Null if that is not known; a counterexample file does not record it
     */
    record Thrown(
            Set<String> symbols, String type, @Nullable ThrowSite site) implements Discrepancy {
        public Thrown {
            symbols = Collections.unmodifiableSet(new LinkedHashSet<>(symbols));
        }

        /** Returns a copy that was thrown at this line. */
        public Thrown at(ThrowSite newSite) {
            return new Thrown(symbols, type, newSite);
        }
    }
}
