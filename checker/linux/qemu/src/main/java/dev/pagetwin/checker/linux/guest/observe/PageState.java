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
 * The kernel's view of one page of a process: its PTE, its pagemap entry and the flags of its frame. A test program
 * reports these states with the call {@code observe}. pagetwin checks them for errors, and its search for bugs uses
 * them to tell new situations from known ones.
 *
 * <p>Frame and swap slot numbers are left out, so states can be compared between runs and kernels. Each bit that is
 * kept has a name, so {@code has("young")} tests the PTE's access flag. A <em>fact</em> is such a name with its value,
 * as in {@code young=yes}.
 *
 * @param mm the number of the process, from 0 for process A
 * @param page the number of the page, counted from the start of the address range that the program tests
 * @param pte the permission and state bits of the entry that maps the page, as {@link PteSummary} extracts them
 * @param pagemap the bits of the page's entry in {@code /proc/PID/pagemap}
 * @param flags the bits of the page's frame in {@code /proc/kpageflags}
 * @param mapcount from {@code /proc/kpagecount}
 * @param resident from mincore(2): 0, 1 or a negative errno
 * @param node from move_pages(2): a NUMA node or a negative errno
 */
public record PageState(int mm, int page, long pte, long pagemap, long flags, long mapcount, long resident, long node) {
    private static final NamedBits PTE = PteSummary.BITS;

    /** The bits of a pagemap entry that are kept, each as name=position. */
    static final NamedBits PAGEMAP =
            NamedBits.parse("present=63 swapped=62 file=61 guard=58 uffd-wp=57 exclusive=56 soft-dirty=55");

    /** The bits of kpageflags that do not change merely because a page ages in the LRU lists. */
    private static final String AGE_INDEPENDENT_TEXT =
            "locked=0 dirty=4 writeback=8 anon=12 swapcache=13 swapbacked=14 head=15"
                    + " tail=16 huge=17 unevictable=18 hwpoison=19 ksm=21 thp=22 zero=24 mlocked=33 mte-tagged=41";

    private static final NamedBits AGE_INDEPENDENT_FLAGS = NamedBits.parse(AGE_INDEPENDENT_TEXT);

    /** All bits of kpageflags that are kept. */
    static final NamedBits FLAGS =
            NamedBits.parse(AGE_INDEPENDENT_TEXT + " referenced=2 uptodate=3 lru=5 active=6 reclaim=9");

    /** The flags that are set only while I/O is in flight. */
    private static final Set<String> IO_FLAGS = Set.of("locked", "writeback");

    /**
     * Returns the page states that one call of a program has reported; empty if the call observed no pages.
     *
     * @param trace the record of one run of the program
     * @param callNumber counted from 1
     */
    public static List<PageState> of(Program program, Trace trace, int callNumber) {
        return PageReports.decode(program, trace, callNumber);
    }

    /**
     * Whether the page has a property. The property is the name of a bit in {@link #PTE}, {@link #PAGEMAP} or
     * {@link #FLAGS}, or one of three further words: {@code shared} (mapped more than once), {@code resident} (in
     * memory), and {@code remote} (on another NUMA node than node 0).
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

    /** Whether the page lies in a VMA. Otherwise mincore(2) has returned an error. */
    boolean hasVma() {
        return resident >= 0;
    }

    private boolean hasBit(String name) {
        if (!PTE.defines(name) && !PAGEMAP.defines(name) && !FLAGS.defines(name)) {
            throw new IllegalArgumentException("found " + name + ", expected a bit such as young");
        }
        return PTE.isSet(name, pte) || PAGEMAP.isSet(name, pagemap) || FLAGS.isSet(name, flags);
    }

    /**
     * Returns this state without the flags of LRU ageing. They change often, and would make a search treat many
     * equivalent states as different.
     */
    public PageState withoutLruFlags() {
        return new PageState(mm, page, pte, pagemap, flags & AGE_INDEPENDENT_FLAGS.allBits(), mapcount, resident, node);
    }

    // ---- The state as facts that a test can assert, such as young=yes. ObservedPage puts the three parts together.

    /** Returns the bits of the page's PTE as facts. {@code descriptor} is the raw page table entry. */
    Map<String, String> pteFacts(long descriptor) {
        // A PROT_NONE page is present for pagemap, but its PTE is invalid for the hardware. Linux keeps the other bits
        // in that PTE. They are missing from our summary of an invalid PTE, so they are taken from the raw entry.
        boolean isProtNone = pte == PteSummary.NON_PRESENT && has("present");
        return PTE.facts(isProtNone ? PteSummary.ofProtNone(descriptor) : pte);
    }

    Map<String, String> pagemapFacts() {
        return PAGEMAP.facts(pagemap);
    }

    /** The {@link #AGE_INDEPENDENT_FLAGS} of the page's frame as facts. */
    Map<String, String> flagFacts() {
        Map<String, String> facts = AGE_INDEPENDENT_FLAGS.facts(flags);
        // The ksm flag is unreliable: Linux 6.12 reports it for every anonymous page.
        facts.remove("ksm");
        return facts;
    }

    // ---- The state as text, to compare a patched kernel with an unpatched one, and for reports.

    /**
     * Describes this page in lines, such as {@code PTE write yes}. Of the page flags, only those that depend neither on
     * LRU ageing nor on I/O are included.
     */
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

    /** Each component as text, by the name of the file or system call that it was read from. */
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

    /** The page and its bits, such as {@code A0: valid|user|young, present|exclusive, anon|swapbacked}. */
    @Override
    public String toString() {
        return Arg.MM.text(mm) + page + ": "
                + Stream.of(PTE.text(pte), PAGEMAP.text(pagemap), FLAGS.text(flags))
                        .distinct() // "empty" is printed only once
                        .collect(Collectors.joining(", "));
    }
}
