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
 * The states of the pages that a program has observed, in a form in which two kernels can be compared. Each page has a
 * set of <em>facts</em>, short texts that each state one property, such as {@code PTE write yes} or
 * {@code swap entry exclusive}. Frame and slot numbers are left out, since they differ between kernels.
 *
 * @param visible the facts that a process can read, by process and page
 * @param internal the facts that only the QEMU plugin can read, by call, process and address. They are missing for a
 *     call after which the kernel was still busy
 */
public record ComparablePages(Map<String, Set<String>> visible, Map<String, Set<String>> internal) {
    /** Reads the {@code observe} calls of a program after call number {@code after}. */
    public static ComparablePages of(Program program, Trace trace, int after) {
        ComparablePages facts = new ComparablePages(new TreeMap<>(), new TreeMap<>());
        for (int number = after + 1; number <= program.calls().size(); number++) {
            for (PageState page : PageState.of(program, trace, number)) {
                facts.visible.put(page.mm() + " " + page.page(), page.comparableFacts());
            }
            // The plugin's snapshot of the kernel after this call. It is used only if the call reports on some pages.
            GuestState state = trace.states().get(number);
            if (state != null
                    && !PageState.pagesReportedBy(program.calls().get(number - 1))
                            .isEmpty()) {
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

    /**
     * The facts of one mapping. A present page has the flags of its page frame. If the page is swapped out, or its
     * frame has a swap slot, the facts also include the state of that slot.
     */
    private static Set<String> factsOf(GuestState.Mapping mapping, GuestState state) {
        Set<String> facts = new TreeSet<>();
        long swapEntry = mapping.slot();
        if (mapping.exclusive()) {
            facts.add("swap entry exclusive");
        }
        for (GuestState.Frame frame : state.frames()) {
            if (mapping.slot() == GuestState.NO_SLOT && frame.pfn() == mapping.pfn()) {
                Stream.of(GuestState.Flag.values())
                        .filter(frame::is)
                        .forEach(flag -> facts.add("page " + Output.lowerCaseName(flag)));
                swapEntry = frame.slot();
            }
        }
        for (GuestState.Slot slot : state.slots()) {
            if (slot.entry() == swapEntry) {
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

    /**
     * Compares with the unpatched kernel. Returns {@code +fact} for each fact that a page has only here, and
     * {@code -fact} for each that it has only on the base. Pages that only one side has are skipped.
     */
    public SortedSet<String> differencesFrom(ComparablePages base) {
        SortedSet<String> differences = new TreeSet<>();
        addDifferences(visible, base.visible, differences);
        addDifferences(internal, base.internal, differences);
        return differences;
    }

    private static void addDifferences(
            Map<String, Set<String>> patched, Map<String, Set<String>> unpatched, Set<String> differences) {
        patched.forEach((place, now) -> {
            // A page that the base lacks is compared with itself, and so adds nothing.
            Set<String> was = unpatched.getOrDefault(place, now);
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
