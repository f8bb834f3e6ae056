package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The kernel's view of a page. Frame and slot numbers are left out, so states compare between runs and kernels.
 *
 * @param mm 0 for process A
 * @param page counted from the start of the program's address range
 * @param mapcount from {@code /proc/kpagecount}
 * @param resident from mincore(2): 0, 1 or a negative errno
 * @param node from move_pages(2): a NUMA node or a negative errno
 */
public record PageState(int mm, int page, long pte, long pagemap, long flags, long mapcount, long resident, long node) {
    private static final NamedBits PTE = PteSummary.BITS;

    static final NamedBits PAGEMAP =
            NamedBits.parse("present=63 swapped=62 file=61 guard=58 uffd-wp=57 exclusive=56 soft-dirty=55");

    private static final String AGE_INDEPENDENT_TEXT =
            "locked=0 dirty=4 writeback=8 anon=12 swapcache=13 swapbacked=14 head=15"
                    + " tail=16 huge=17 unevictable=18 hwpoison=19 ksm=21 thp=22 zero=24 mlocked=33 mte-tagged=41";

    private static final NamedBits AGE_INDEPENDENT_FLAGS = NamedBits.parse(AGE_INDEPENDENT_TEXT);

    static final NamedBits FLAGS =
            NamedBits.parse(AGE_INDEPENDENT_TEXT + " referenced=2 uptodate=3 lru=5 active=6 reclaim=9");

    /** The flags that are set only while I/O is in flight. */
    private static final Set<String> IO_FLAGS = Set.of("locked", "writeback");

    /** @param callNumber counted from 1 */
    public static List<PageState> of(Program program, Trace trace, int callNumber) {
        return PageReports.decode(program, trace, callNumber);
    }

    /**
     * {@code property} is a bit of {@link #PTE}, {@link #PAGEMAP} or {@link #FLAGS}, or {@code shared},
     * {@code resident} or {@code remote}.
     *
     * @throws IllegalArgumentException if there is no such property
     */
    public boolean has(String property) {
        return switch (property) {
            case "shared" -> mapcount > 1;
            case "resident" -> resident == 1;
            case "remote" -> node > 0;
            default -> hasBit(property);
        };
    }

    boolean hasVma() {
        return resident >= 0;
    }

    private boolean hasBit(String name) {
        if (!PTE.defines(name) && !PAGEMAP.defines(name) && !FLAGS.defines(name)) {
            throw new IllegalArgumentException("found " + name + ", expected a bit such as young");
        }
        return PTE.isSet(name, pte) || PAGEMAP.isSet(name, pagemap) || FLAGS.isSet(name, flags);
    }

    /** The LRU flags change often, and would make a search treat equivalent states as different. */
    public PageState withoutLruFlags() {
        return new PageState(mm, page, pte, pagemap, flags & AGE_INDEPENDENT_FLAGS.allBits(), mapcount, resident, node);
    }

    // ---- The state as facts that a test can assert, such as young=yes. ObservedPage puts the three parts together.

    Map<String, String> pteFacts(long descriptor) {
        // A PROT_NONE page is present for pagemap, but its PTE is invalid. Linux keeps its other bits, which our
        // summary lacks.
        boolean isProtNone = pte == PteSummary.NON_PRESENT && has("present");
        return PTE.facts(isProtNone ? PteSummary.ofProtNone(descriptor) : pte);
    }

    Map<String, String> pagemapFacts() {
        return PAGEMAP.facts(pagemap);
    }

    Map<String, String> flagFacts() {
        Map<String, String> facts = AGE_INDEPENDENT_FLAGS.facts(flags);
        // The ksm flag is unreliable: Linux 6.12 reports it for every anonymous page.
        facts.remove("ksm");
        return facts;
    }

    // ---- The state as text, to compare a patched kernel with an unpatched one, and for reports.

    /** Lines such as {@code PTE write yes}, without the page flags that depend on LRU ageing or I/O. */
    Set<String> comparableLines() {
        Set<String> lines = new TreeSet<>(List.of("mapcount " + mapcount, "resident " + resident, "node " + node));
        PTE.facts(pte).forEach((name, value) -> lines.add("PTE " + name + " " + value));
        PAGEMAP.facts(pagemap).forEach((name, value) -> lines.add("pagemap " + name + " " + value));
        AGE_INDEPENDENT_FLAGS.facts(flags).forEach((name, value) -> {
            if (!IO_FLAGS.contains(name)) {
                lines.add("folio " + name + " " + value);
            }
        });
        return lines;
    }

    Map<String, String> textBySource() {
        Map<String, String> values = new LinkedHashMap<>();
        values.put("PTE", PTE.text(pte));
        values.put("pagemap", PAGEMAP.text(pagemap));
        values.put("kpageflags", FLAGS.text(flags));
        values.put("kpagecount", Long.toString(mapcount));
        values.put("mincore", resident < 0 ? Errno.text(resident) : Long.toString(resident));
        values.put("move_pages status", node < 0 ? Errno.text(node) : "node " + node);
        return values;
    }

    @Override
    public String toString() {
        return Arg.MM.text(mm) + page + ": "
                + Stream.of(PTE.text(pte), PAGEMAP.text(pagemap), FLAGS.text(flags))
                        .distinct() // "empty" is printed only once
                        .collect(Collectors.joining(", "));
    }
}
