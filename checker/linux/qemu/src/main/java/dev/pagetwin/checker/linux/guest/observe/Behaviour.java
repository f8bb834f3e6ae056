package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** What a program has seen of the kernel, from the tested call on, for comparison with the base. */
public final class Behaviour {
    /** The value of a missing observable, so that a new counter that stays 0 is not a difference. */
    private static final String ZERO = "0";

    /** In the order of observation. A system counter has its change, such as "+4". */
    private final Map<Observable, String> values;

    private final Map<Observable, Long> amounts;
    private final Map<String, Long> counters;

    private final List<PageState> pages;

    /** @param direction 1 for a counter above the base's, -1 for one below, and 0 if it is not a counter */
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
     * @param testedCall counted from 1
     * @param startCounters the {@link #counters} before the tested call. They are subtracted, since two kernels boot to
     *     different values
     */
    public static Behaviour of(Program program, Trace trace, int testedCall, Map<String, Long> startCounters) {
        return new BehaviourReader(program, trace, startCounters).readFrom(testedCall);
    }

    Map<Observable, String> values() {
        return values;
    }

    public List<PageState> pages() {
        return pages;
    }

    /** The absolute counters of the system and of the cgroup, by names such as {@code pgfault in vmstat}. */
    public Map<String, Long> counters() {
        return counters;
    }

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

    /** Looks up by {@code toString()}, which is all that a counterexample file has. Returns 0 if not seen. */
    public String valueOfSavedSubject(String subject) {
        for (Observable observable : values.keySet()) {
            if (observable.toString().equals(subject)) {
                return value(observable);
            }
        }
        return ZERO;
    }
}
