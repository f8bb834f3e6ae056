package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The values of the placeholders in one call's C templates: its arguments, and some derived ones. A value may itself
 * contain placeholders. In the generated loops, {@code i} counts pages and {@code g} granules.
 */
final class Placeholders {
    /** Matches the names of the calls for which the kernel's ABI accepts a tagged pointer as the address. */
    private static final String TAKES_TAGGED_POINTER =
            "madvise.*|collapse|ksm|m(un)?lock|munmap|mprotect|mremap|migrate|inspect|vmsplice";

    private static final int SMALLEST_PAGE_SIZE = 4096;

    /** The test's name becomes a C string. */
    private static final String UNSAFE_IN_NAME = "[^\\w :.-]";

    private final KernelCex cex;
    private final Program program;
    private final Call call;
    private final Map<String, Object> values = new HashMap<>();

    private Placeholders(KernelCex cex, Call call) {
        this.cex = cex;
        this.program = cex.finding().program();
        this.call = call;
    }

    static Map<String, Object> valuesFor(KernelCex cex, Call call) {
        Placeholders placeholders = new Placeholders(cex, call);
        placeholders.putArguments();
        placeholders.putRanges();
        placeholders.putAccess();
        placeholders.putSizes();
        placeholders.putDataEncoding();
        placeholders.putTestName();
        return placeholders.values;
    }

    private void putArguments() {
        for (Arg arg : Arg.values()) {
            // An argument that the call does not take comes from the setup, which holds the program's settings.
            Call source = call.type().takes(arg) ? call : program.setup();
            values.put(arg.text(), source.get(arg));
        }
    }

    /** The C macro {@code PAGE(n)} is the address of page n. */
    private void putRanges() {
        String rangeStart = tagged("PAGE({va})", rangeTag());
        values.put("pointer", rangeStart);
        values.put("range", rangeStart + ", {len} * SIZE");
        values.put("target", tagged("PAGE({to})", call.get(Arg.TO_TAG)));
        // Only the template of mremap uses this. It passes no destination if that equals the source.
        boolean movesRange = call.get(Arg.TO) != call.va();
        putFlag("moves", movesRange);
    }

    private int rangeTag() {
        if (call.has(Arg.VA_TAG)) {
            return call.get(Arg.VA_TAG);
        }
        boolean takesTag = call.type().text().matches(TAKES_TAGGED_POINTER);
        return program.uses(Arg.TAGGED) && takesTag ? 1 : 0;
    }

    private static String tagged(String address, int tag) {
        return tag == 0 ? address : "TAGGED(" + address + ", " + tag + ")";
    }

    private void putAccess() {
        values.put("at", accessedAddress());
        values.put("value", storedValue());
    }

    private String accessedAddress() {
        String page = tagged(pageAddress(), call.get(Arg.VA_TAG));
        boolean needsOffset = call.get(Arg.GRANULE) != 0 || loopsOverGranules();
        return needsOffset ? page + " + GRANULE(" + granuleNumber() + ")" : page;
    }

    private String pageAddress() {
        if (!loopsOverPages()) {
            return "PAGE({va})";
        }
        return call.va() == 0 ? "PAGE(i)" : "PAGE({va} + i)";
    }

    private String granuleNumber() {
        return loopsOverGranules() ? "g" : "{granule}";
    }

    private boolean loopsOverPages() {
        return call.get(Arg.LEN) != 1;
    }

    private boolean loopsOverGranules() {
        return call.get(Arg.GRANULES) != 1;
    }

    /** For example, tag 3 that varies by page and by granule gives {@code (3 + i + g + g / 16) % 16}. */
    private String storedValue() {
        boolean storesTags = call.type().takes(Arg.TAG);
        int possibleValues = storesTags ? Content.TAGS : Content.WRITABLE_BYTES;
        List<String> terms = new ArrayList<>(List.of(storesTags ? "{tag}" : "{data}"));
        if (call.has(Arg.VARY) && loopsOverPages()) {
            terms.add("i");
        }
        if (call.is(Arg.VARY, "by-granule")) {
            terms.add(granuleNumber());
            // There are only 16 tags. Adding granule / 16 keeps the pattern from repeating every 16 granules.
            terms.add(granuleNumber() + " / " + Content.TAGS);
        }
        if (terms.size() == 1) {
            return terms.get(0);
        }
        return "(" + String.join(" + ", terms) + ") % " + possibleValues;
    }

    private void putSizes() {
        int hugetlbOrder = program.setup().get(Arg.HUGETLB); // 0 without hugetlb
        // A program that uses hugetlb counts in huge pages, so its "page" can be larger than the kernel's.
        long bytesPerProgramPage = (long) cex.pageSize() << hugetlbOrder;
        values.put("page-size", cex.pageSize());
        values.put("unit", bytesPerProgramPage);
        values.put("unit-kb", bytesPerProgramPage / 1024);
        // A test program uses only 256 granules of a page. In a larger page, the C macro GRANULE spreads them evenly.
        boolean spreadsGranules = bytesPerProgramPage > SMALLEST_PAGE_SIZE;
        putFlag("spread", spreadsGranules);

        // For each page of the program, the hugetlb pool needs two pages for each process (a private copy and a
        // reservation), and one page for the mapped file.
        int poolPages = (2 * Memory.PROCESSES + 1) * program.setup().get(Arg.PAGES);
        values.put("pool-size", poolPages);
    }

    /** The data values 201 to 254 stand for <i>noise</i>: pseudo-random bytes, which do not compress. */
    private void putDataEncoding() {
        int lowestNoiseValue = Content.NOISE;
        values.put("noise", lowestNoiseValue);
        // The C code that generates noise is included only if the program needs it.
        putFlag("noisy", program.calls().stream().anyMatch(Placeholders::mayStoreNoise));
        int byteThatUffdCopyWrites = Content.COPIED;
        values.put("copied", byteThatUffdCopyWrites);
    }

    private static boolean mayStoreNoise(Call call) {
        boolean startsWithNoise = call.get(Arg.DATA) >= Content.NOISE;
        // A value that counts up over the 256 granules of a page can reach the noise values from any start.
        boolean mayCountUpToNoise = call.is(Arg.VARY, "by-granule");
        return call.type().takes(Arg.DATA) && (startsWithNoise || mayCountUpToNoise);
    }

    private void putFlag(String name, boolean isTrue) {
        values.put(name, isTrue ? 1 : 0);
    }

    private void putTestName() {
        values.put("name", cex.finding().failure().title().replaceAll(UNSAFE_IN_NAME, "_"));
    }
}
