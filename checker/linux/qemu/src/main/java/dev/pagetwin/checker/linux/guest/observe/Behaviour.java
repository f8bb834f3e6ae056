package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * All that a program could see of the kernel from one call on: results, data, page states and counters. The behaviour
 * on a patched kernel is compared with that on the <em>base</em>, the same kernel without the patch.
 *
 * <p>A behaviour maps each {@link Observable} to its value as text, for example {@code VmLck in status of A} to
 * {@code 4 kB}. {@link BehaviourReader} collects the values from a trace.
 */
public final class Behaviour {
    /** The value of a missing observable. So a counter that a patch adds is no difference as long as it stays 0. */
    private static final String ZERO = "0";

    /** The value of each observable, in the order of observation. */
    private final Map<Observable, String> values;
    /** The values of the counters again, as numbers. They give the direction of a {@link Difference}. */
    private final Map<Observable, Long> amounts;
    /** The counters as they were read, whereas {@link #values} has their changes. */
    private final Map<String, Long> counters;

    private final List<PageState> pages;

    /**
     * An observable that has different values on the two kernels.
     *
     * @param now its value on the kernel under test
     * @param was its value on the base
     * @param direction 1 for a counter that is higher than on the base, -1 for one that is lower; 0 for other
     *     observables, and after a race
     */
    public record Difference(Observable observable, String now, String was, int direction) {
        @Override
        public String toString() {
            return observable + " is " + now + ", was " + was;
        }
    }

    Behaviour(
            Map<Observable, String> values,
            Map<Observable, Long> amounts,
            Map<String, Long> counters,
            List<PageState> pages) {
        this.values = values;
        this.amounts = amounts;
        this.counters = counters;
        this.pages = pages;
    }

    /**
     * Collects the behaviour from a trace, beginning with the tested call.
     *
     * @param testedCall the number of the tested call, counted from 1
     * @param startCounters the {@link #counters} before the tested call. They are subtracted, since two kernels boot to
     *     different values
     */
    public static Behaviour of(Program program, Trace trace, int testedCall, Map<String, Long> startCounters) {
        return new BehaviourReader(program, trace, startCounters).readFrom(testedCall);
    }

    Map<Observable, String> values() {
        return values;
    }

    /** The states of the pages that were observed, in that order. */
    public List<PageState> pages() {
        return pages;
    }

    /** The counters of the system and of the cgroup as they were read, by names such as {@code pgfault in vmstat}. */
    public Map<String, Long> counters() {
        return counters;
    }

    /** Returns the observables that have another value on the base, in the order in which they were observed. */
    public List<Difference> differencesFrom(Behaviour base) {
        Set<Observable> observables = new LinkedHashSet<>(values.keySet());
        observables.addAll(base.values.keySet());
        List<Difference> differences = new ArrayList<>();
        for (Observable observable : observables) {
            Difference difference = differenceFrom(base, observable);
            if (difference != null) {
                differences.add(difference);
            }
        }
        return differences;
    }

    /** Returns how one observable differs from the base's, or null if it has the same value. */
    public @Nullable Difference differenceFrom(Behaviour base, Observable observable) {
        String now = value(observable);
        String was = base.value(observable);
        if (now.equals(was)) {
            return null;
        }
        int direction = Long.compare(amounts.getOrDefault(observable, 0L), base.amounts.getOrDefault(observable, 0L));
        return new Difference(observable, now, was, direction);
    }

    /** Returns the value of an observable, which is 0 if it was not seen. */
    public String value(Observable observable) {
        return values.getOrDefault(observable, ZERO);
    }

    /**
     * Returns the value of an observable that is given as text, as in the title of a saved failure. Returns 0 if the
     * observable was not seen.
     */
    public String value(String subject) {
        for (Observable observable : values.keySet()) {
            if (observable.toString().equals(subject)) {
                return value(observable);
            }
        }
        return ZERO;
    }
}
