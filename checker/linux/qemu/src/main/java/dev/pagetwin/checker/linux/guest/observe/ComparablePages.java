package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The states of the observed pages as sets of facts, such as {@code PTE write yes} or {@code swap entry exclusive}.
 * They have no frame or slot numbers, so two kernels can be compared by them.
 *
 * @param visible what a process can read, by process and page
 * @param internal what only the plugin can read, by call, process and address. A kernel that was not at rest has no
 *     entry.
 */
public record ComparablePages(Map<String, Set<String>> visible, Map<String, Set<String>> internal) {
    /** Reads the {@code observe} calls of a program after call number {@code after}. */
    public static ComparablePages of(Program program, Trace trace, int after) {
        ComparablePages facts = new ComparablePages(new TreeMap<>(), new TreeMap<>());
        for (int number = after + 1; number <= program.calls().size(); number++) {
            for (PageState page : PageState.of(program, trace, number)) {
                facts.visible.put(page.mm() + " " + page.page(), page.lastingFacts());
            }
            GuestState state = trace.states().get(number);
            if (state != null
                    && !PageState.reported(program.calls().get(number - 1)).isEmpty()) {
                facts.add(number, state);
            }
        }
        return facts;
    }

    private void add(int call, GuestState state) {
        for (GuestState.Mapping mapping : state.mappings()) {
            internal.put(call + " " + mapping.process() + " " + mapping.address(), factsOf(mapping, state));
        }
    }

    private static Set<String> factsOf(GuestState.Mapping mapping, GuestState state) {
        Set<String> facts = new TreeSet<>();
        long entry = mapping.slot();
        if (mapping.exclusive()) {
            facts.add("swap entry exclusive");
        }
        for (GuestState.Frame frame : state.frames()) {
            if (mapping.slot() == GuestState.NO_SLOT && frame.pfn() == mapping.pfn()) {
                Stream.of(GuestState.Flag.values())
                        .filter(frame::is)
                        .forEach(flag -> facts.add("page " + Output.lower(flag)));
                entry = frame.slot();
            }
        }
        for (GuestState.Slot slot : state.slots()) {
            if (slot.entry() == entry) {
                facts.add("swap count " + slot.count());
                facts.add(slot.savedTags() ? "saved tags" : "no saved tags");
            }
        }
        return facts;
    }

    /** These facts without those that only the plugin can read. */
    public ComparablePages visibleOnly() {
        return new ComparablePages(visible, Map.of());
    }

    /** The facts that a page has only here, each after a {@code +}, and only on the base, each after a {@code -}. */
    public SortedSet<String> differencesFrom(ComparablePages base) {
        SortedSet<String> differences = new TreeSet<>();
        addDifferences(visible, base.visible, differences);
        addDifferences(internal, base.internal, differences);
        return differences;
    }

    private static void addDifferences(
            Map<String, Set<String>> ours, Map<String, Set<String>> theirs, Set<String> differences) {
        ours.forEach((place, now) -> {
            Set<String> was = theirs.getOrDefault(place, now);
            now.stream().filter(fact -> !was.contains(fact)).forEach(fact -> differences.add("+" + fact));
            was.stream().filter(fact -> !now.contains(fact)).forEach(fact -> differences.add("-" + fact));
        });
    }

    /** The facts that any of the pages has. */
    public SortedSet<String> ofAnyPage() {
        SortedSet<String> facts = new TreeSet<>();
        visible.values().forEach(facts::addAll);
        internal.values().forEach(facts::addAll);
        return facts;
    }
}
