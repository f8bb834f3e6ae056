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
 * What a test program has seen of the kernel: results, data, page states and counters. To find out what a patch
 * changes, the behaviour on the patched kernel is compared with that on the <em>base</em>, the same kernel without the
 * patch.
 *
 * <p>A behaviour covers one system call or memory access, the <em>tested call</em>, and the later calls that examine
 * its effect. It maps each {@link Observable} to a value as text. For example, the observable "VmLck in status of A"
 * (A is a process) may have the value "4 kB".
 */
public final class Behaviour {
    /** The value of a missing observable. So a new counter that stays 0 is not a difference. */
    private static final String ZERO = "0";

    /** The value of each observable, in the order of observation. For a system counter, its change, such as "+4". */
    private final Map<Observable, String> values;
    /** The counters among {@link #values} once more, as numbers. They give the direction of a {@link Difference}. */
    private final Map<Observable, Long> amounts;
    /** The absolute value of each counter, as it was read from the kernel. */
    private final Map<String, Long> counters;

    private final List<PageState> pages;

    /**
     * An observable that has different values on the two kernels.
     *
     * @param now its value on the patched kernel
     * @param was its value on the base
     * @param direction 1 for a counter that is higher than on the base, and -1 for a counter that is lower. It is 0 if
     *     the observable is not a counter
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
     * Collects the behaviour from a trace, which is the record of one run of the program.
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

    /** The absolute counters of the system and of the cgroup, by names such as {@code pgfault in vmstat}. */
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
     * Returns the value of the observable that a counterexample file names, or 0 if it was not seen. The file has only
     * the observable's {@code toString()}, as the subject of its failure.
     */
    public String valueOfSavedSubject(String subject) {
        for (Observable observable : values.keySet()) {
            if (observable.toString().equals(subject)) {
                return value(observable);
            }
        }
        return ZERO;
    }
}
