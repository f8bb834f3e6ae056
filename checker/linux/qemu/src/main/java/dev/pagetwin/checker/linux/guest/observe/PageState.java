package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The kernel's view of one page of a process, as a test program's call {@code observe} reports it. The state has two
 * sources. pagetwin's plugin in QEMU reads the PTE. The <em>executor</em>, pagetwin's program in the guest, reads the
 * rest from /proc and from system calls, and sends six 64-bit words for each page.
 *
 * <p>Frame and swap slot numbers are left out, so states can be compared between runs and kernels. The constants
 * {@link #PTE}, {@link #PAGEMAP} and {@link #FLAGS} list the bits that are kept, each as {@code name=bit number}. A
 * <em>fact</em> is such a name with its value, such as {@code young} and {@code yes}. A <em>descriptor</em> is the raw
 * 64-bit value of a PTE or a PMD mapping.
 *
 * @param mm the number of the process, from 0 for process A
 * @param page the number of the page, counted from the start of the address range that the program tests
 * @param pte the descriptor that maps the page, reduced to the bits that {@link #PTE} lists
 * @param pagemap the bits of the page's entry in {@code /proc/PID/pagemap}
 * @param flags the bits of the page's frame in {@code /proc/kpageflags}
 * @param mapcount from {@code /proc/kpagecount}
 * @param resident from mincore(2): 0, 1 or a negative errno
 * @param node from move_pages(2): a NUMA node or a negative errno
 */
public record PageState(int mm, int page, long pte, long pagemap, long flags, long mapcount, long resident, long node) {

    /** The indices of the 64-bit words in the executor's {@code struct page_state}, and their total number. */
    private static final int PAGEMAP_WORD = 0,
            FLAGS_WORD = 1,
            COUNT_WORD = 2,
            RESIDENT_WORD = 3,
            NODE_WORD = 4,
            ORDER_WORD = 5,
            WORDS = 6;

    private static final long VALID = 1;

    /** The bit of a valid descriptor that tells a page from a block. */
    private static final long PAGE_DESCRIPTOR = 1 << 1;

    /**
     * Marks in {@link #pte} that a block descriptor, such as a PMD mapping, maps the page. This is not a hardware bit.
     */
    private static final long BLOCK = 1L << 63;

    /**
     * The value of {@link #pte} for a PTE that is neither valid nor empty: a swap entry, a marker or {@code PROT_NONE}.
     * The real bits of such a PTE are dropped, since their meaning is up to Linux. This marker has the same position as
     * {@link #PAGE_DESCRIPTOR}, but that bit occurs only in raw descriptors, and this marker only in {@link #pte}.
     */
    private static final long NON_PRESENT = 1 << 1;

    private static final Bits PTE = Bits.parse(
            "valid=0 non-present=1 user=6 read-only=7 young=10 write=51 cont=52 sw-dirty=55 special=56 block=63");

    private static final Bits PAGEMAP =
            Bits.parse("present=63 swapped=62 file=61 guard=58 uffd-wp=57 exclusive=56 soft-dirty=55");

    /** The pagemap bit which says that only this process maps the page. */
    private static final long EXCLUSIVE = 1L << 56;
    /** Bits 0 to 54 of a pagemap entry, which hold the frame number or the swap entry. */
    private static final long FRAME_OR_SWAP_ENTRY = (1L << 55) - 1;

    /**
     * The order of a PMD mapping with 4 KB pages. With any page size, a hugetlb page of a lower order is mapped by
     * contiguous PTEs, and not by a PMD.
     */
    private static final int MIN_PMD_ORDER = 9;

    /**
     * The <em>lasting</em> bits of kpageflags: the flags that do not change merely because a page ages in the LRU
     * lists.
     */
    private static final String LASTING_FLAGS =
            "locked=0 dirty=4 writeback=8 anon=12 swapcache=13 swapbacked=14 head=15"
                    + " tail=16 huge=17 unevictable=18 hwpoison=19 ksm=21 thp=22 zero=24 mlocked=33 mte-tagged=41";

    /** The lasting flags that are set only while I/O is in flight. */
    private static final Set<String> IO_FLAGS = Set.of("locked", "writeback");

    private static final Bits LASTING = Bits.parse(LASTING_FLAGS);
    /**
     * All bits of kpageflags that are kept: the lasting flags, and the flags that describe the place in the LRU lists.
     */
    private static final Bits FLAGS = Bits.parse(LASTING_FLAGS + " referenced=2 uptodate=3 lru=5 active=6 reclaim=9");

    /**
     * The named bits of a 64-bit word. {@code maskByName} has the mask of each bit, and {@code allBits} is the union of
     * these masks.
     */
    private record Bits(Map<String, Long> maskByName, long allBits) {
        /** Parses names and bit numbers, such as {@code valid=0 user=6}. */
        static Bits parse(String text) {
            Map<String, Long> maskByName = new LinkedHashMap<>();
            long union = 0;
            for (String definition : text.split(" ")) {
                String[] parts = definition.split("=");
                long bit = 1L << Integer.parseInt(parts[1]);
                maskByName.put(parts[0], bit);
                union |= bit;
            }
            return new Bits(maskByName, union);
        }

        boolean defines(String name) {
            return maskByName.containsKey(name);
        }

        boolean isSet(String name, long word) {
            return (word & maskByName.getOrDefault(name, 0L)) != 0;
        }

        /** Returns each name with yes or no, according to its bit in the word. */
        Map<String, String> facts(long word) {
            Map<String, String> facts = new LinkedHashMap<>();
            maskByName.keySet().forEach(name -> facts.put(name, isSet(name, word) ? RunOutcome.YES : RunOutcome.NO));
            return facts;
        }

        /** Returns the names of the bits that are set, such as {@code valid|user}. */
        String text(long word) {
            StringJoiner names = new StringJoiner("|").setEmptyValue("empty");
            for (String name : maskByName.keySet()) {
                if (isSet(name, word)) {
                    names.add(name);
                }
            }
            return names.toString();
        }
    }

    /**
     * The pages that {@code observe} reports for the {@code len} pages from page {@code va} on: the first, the middle
     * and the last. In a short range these may be the same page.
     */
    public static List<Integer> samples(int va, int len) {
        return List.of(va, va + len / 2, va + len - 1);
    }

    /**
     * Returns the pages whose states a call reports. An {@code observe} call normally reports three {@link #samples} of
     * its range. With the argument {@code view=each}, it reports every page of the range. With any other {@code view},
     * and for all other calls, the list is empty.
     */
    public static List<Integer> reported(Call call) {
        if (call.is(Arg.VIEW, "each")) {
            return IntStream.range(call.va(), call.va() + call.len()).boxed().toList();
        }
        return call.type() == CallType.OBSERVE && !call.has(Arg.VIEW) ? samples(call.va(), call.len()) : List.of();
    }

    /**
     * The page states that call {@code callNumber} of a program, counted from 1, has reported. Empty unless it observed
     * pages.
     */
    public static List<PageState> of(Program program, Trace trace, int callNumber) {
        long[] words = trace.pageStates(callNumber);
        long[] descriptors = trace.pageTables(callNumber);
        if (words == null || descriptors == null) {
            return List.of();
        }
        Call call = program.calls().get(callNumber - 1);
        // Drop the exclusive bit where the kernel does not report it reliably.
        long pagemapMask = reportsSharing(program) ? PAGEMAP.allBits : PAGEMAP.allBits & ~EXCLUSIVE;
        List<PageState> states = new ArrayList<>();
        List<Integer> pages = reported(call);
        for (int i = 0; i < Math.min(pages.size(), words.length / WORDS); i++) {
            int page = pages.get(i);
            int firstWord = i * WORDS;
            // In a hugetlb program each page consists of 2^order base pages, and in other programs the order is 0. The
            // trace has one descriptor for each base page.
            int pageOrder = program.setup().get(Arg.HUGETLB);
            int firstBasePage = page << pageOrder;
            states.add(new PageState(
                    call.mm(),
                    page,
                    reduce(descriptors[firstBasePage]),
                    words[firstWord + PAGEMAP_WORD] & pagemapMask,
                    words[firstWord + FLAGS_WORD] & FLAGS.allBits,
                    words[firstWord + COUNT_WORD],
                    words[firstWord + RESIDENT_WORD],
                    words[firstWord + NODE_WORD]));
        }
        return states;
    }

    /**
     * Whether {@code pagemap} and {@code smaps} reliably tell private pages from shared ones. They do not for hugetlb
     * pages below PMD size. For these pages, the kernel's {@code hugetlb_pmd_shared()} reads a count that only PMD
     * tables have, so the answer depends on what the PTE table's frame was used for before.
     */
    static boolean reportsSharing(Program program) {
        return !program.setup().has(Arg.HUGETLB) || program.setup().get(Arg.HUGETLB) >= MIN_PMD_ORDER;
    }

    /**
     * The folio order of the n-th page, from 0, that a call with {@code view=each} has reported. The result is negative
     * if the guest has no {@code /proc/kpageflags}.
     */
    static long folioOrder(Trace trace, int callNumber, int nth) {
        return word(trace, callNumber, nth * WORDS + ORDER_WORD);
    }

    /**
     * The frame number or the swap entry, as pagemap encodes it, of the first page that a call has reported. Returns 0
     * if the call has reported no page.
     */
    public static long frameOrSwapEntry(Trace trace, int callNumber) {
        return frameOrSwapEntry(trace, callNumber, /* nth= */ 0);
    }

    static long frameOrSwapEntry(Trace trace, int callNumber, int nth) {
        return word(trace, callNumber, nth * WORDS + PAGEMAP_WORD) & FRAME_OR_SWAP_ENTRY;
    }

    /** Returns one of the words that a call has reported for its pages, or 0 if the call has reported no page. */
    private static long word(Trace trace, int callNumber, int position) {
        long[] words = trace.pageStates(callNumber);
        return words == null ? 0 : words[position];
    }

    /** Reduces a descriptor to the bits that {@link #PTE} names. */
    private static long reduce(long descriptor) {
        if ((descriptor & VALID) == 0) {
            return descriptor == 0 ? 0 : NON_PRESENT;
        }
        // NON_PRESENT and BLOCK are markers of this class, so the descriptor's own bits in those places are dropped.
        long hardwareBits = descriptor & PTE.allBits & ~(NON_PRESENT | BLOCK);
        boolean isBlock = (descriptor & PAGE_DESCRIPTOR) == 0;
        return isBlock ? hardwareBits | BLOCK : hardwareBits;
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

    private boolean hasBit(String name) {
        if (!PTE.defines(name) && !PAGEMAP.defines(name) && !FLAGS.defines(name)) {
            throw new IllegalArgumentException("found " + name + ", expected a bit such as young");
        }
        return PTE.isSet(name, pte) || PAGEMAP.isSet(name, pagemap) || FLAGS.isSet(name, flags);
    }

    /**
     * Returns this state with only the lasting flags. The other flags change often, and would make a search treat many
     * equivalent states as different.
     */
    public PageState abstracted() {
        return new PageState(mm, page, pte, pagemap, flags & LASTING.allBits, mapcount, resident, node);
    }

    /**
     * Returns the facts of this page as lines, such as {@code PTE write yes}. Of the page flags, only the lasting flags
     * that do not depend on I/O are included.
     */
    Set<String> lastingFacts() {
        Set<String> facts = new TreeSet<>(List.of("mapcount " + mapcount, "resident " + resident, "node " + node));
        PTE.facts(pte).forEach((name, value) -> facts.add("PTE " + name + " " + value));
        PAGEMAP.facts(pagemap).forEach((name, value) -> facts.add("pagemap " + name + " " + value));
        LASTING.facts(flags).forEach((name, value) -> {
            if (!IO_FLAGS.contains(name)) {
                facts.add("folio " + name + " " + value);
            }
        });
        return facts;
    }

    /**
     * Returns the bits of the page's descriptor as facts. A {@code PROT_NONE} PTE is invalid for the hardware, but
     * Linux keeps its other bits in their usual places. So such a PTE is decoded like a valid PTE, and then marked as
     * non-present.
     *
     * @param descriptor the raw descriptor of this page, needed because {@link #pte} has lost the bits of an invalid
     *     PTE
     */
    Map<String, String> pteFacts(long descriptor) {
        // The hardware PTE is invalid, although pagemap says that the page is present.
        boolean protNone = pte == NON_PRESENT && has("present");
        if (!protNone) {
            return PTE.facts(pte);
        }
        long bitsIfValid = reduce(descriptor | VALID);
        return PTE.facts((bitsIfValid & ~VALID) | NON_PRESENT);
    }

    Map<String, String> pagemapFacts() {
        return PAGEMAP.facts(pagemap);
    }

    /** The {@link #LASTING_FLAGS} of the page's frame as facts. */
    Map<String, String> flagFacts() {
        Map<String, String> facts = LASTING.facts(flags);
        // The ksm flag is unreliable: Linux 6.12 reports it for every anonymous page.
        facts.remove("ksm");
        return facts;
    }

    /** Each component as text, by the name of the file or system call that it was read from. */
    Map<String, String> values() {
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
                        .distinct()
                        .collect(Collectors.joining(", "));
    }
}
