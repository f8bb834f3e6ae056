package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Computes the values of the placeholders in the C templates for one call of a test program. {@link CTemplates#fill}
 * inserts these values, to generate a C program that reproduces a failure.
 *
 * <p>A placeholder is a name in braces, such as <code>{len}</code>. Each argument of a call has a placeholder, and this
 * class adds some that are derived from the arguments. A value may itself contain placeholders.
 *
 * <p>An access to several pages or granules (the 16 bytes that share a tag) is generated inside C loops. In these
 * loops, the variable {@code i} counts pages and {@code g} granules.
 */
final class Placeholders {
    /** Matches the names of the calls for which the kernel's ABI accepts a tagged pointer as the address. */
    private static final String TAKES_TAGGED_POINTER =
            "madvise.*|collapse|ksm|m(un)?lock|munmap|mprotect|mremap|migrate|inspect|vmsplice";

    /** The smallest page size. Such a page has 256 granules. */
    private static final int SMALLEST_PAGE_SIZE = 4096;

    /** Matches a character that may not appear in the test's name, which becomes a C string. */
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

    /** Returns the values of all placeholders for a call of the counterexample, by name. */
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

    /** Adds the ranges that a system call takes. The C macro {@code PAGE(n)} is the address of page n. */
    private void putRanges() {
        String rangeStart = tagged("PAGE({va})", rangeTag());
        values.put("pointer", rangeStart);
        values.put("range", rangeStart + ", {len} * SIZE");
        values.put("target", tagged("PAGE({to})", call.get(Arg.TO_TAG)));
        // Whether an mremap moves its range, or only resizes it.
        values.put("moves", call.get(Arg.TO) == call.va() ? 0 : 1);
    }

    /**
     * The tag in the pointer to a call's range, or 0. This is the call's own tag if it has one. Otherwise it is 1 if
     * the program has the setting {@code tagged=yes}, and the call accepts a tagged pointer.
     */
    private int rangeTag() {
        if (call.has(Arg.VA_TAG)) {
            return call.get(Arg.VA_TAG);
        }
        boolean takesTag = call.type().text().matches(TAKES_TAGGED_POINTER);
        return program.uses(Arg.TAGGED) && takesTag ? 1 : 0;
    }

    /** Wraps the C expression for an address so that the pointer carries a tag, unless the tag is 0. */
    private static String tagged(String address, int tag) {
        return tag == 0 ? address : "TAGGED(" + address + ", " + tag + ")";
    }

    /** Adds the address that a load or store accesses, and the value that a store writes. */
    private void putAccess() {
        boolean coversSeveralPages = call.has(Arg.LEN);
        boolean coversSeveralGranules = call.has(Arg.GRANULES);
        String page = tagged(coversSeveralPages ? pageInLoop() : "PAGE({va})", call.get(Arg.VA_TAG));
        String granule = coversSeveralGranules ? "g" : "{granule}";
        boolean namesGranule = call.has(Arg.GRANULE) || coversSeveralGranules;
        values.put("at", namesGranule ? page + " + GRANULE(" + granule + ")" : page);
        values.put("value", storedValue(granule));
    }

    private String pageInLoop() {
        return call.va() == 0 ? "PAGE(i)" : "PAGE({va} + i)";
    }

    /**
     * Returns the C expression for the data or tag that a call stores, which may vary by page and by granule. For
     * example, tag 3 that varies in both ways gives {@code (3 + i + g + g / 16) % 16}.
     */
    private String storedValue(String granule) {
        boolean storesTags = call.type().takes(Arg.TAG);
        List<String> terms = new ArrayList<>(List.of(storesTags ? "{tag}" : "{data}"));
        // With "vary", the value counts up from page to page, and i is the index of the page.
        if (call.has(Arg.VARY) && call.has(Arg.LEN)) {
            terms.add("i");
        }
        if (call.is(Arg.VARY, "by-granule")) {
            terms.add(granule);
            // There are only 16 tags. Adding granule / 16 keeps the pattern from repeating every 16 granules.
            terms.add(granule + " / " + Content.TAGS);
        }
        if (terms.size() == 1) {
            return terms.get(0);
        }
        // Data must stay below 255 (TORN), which pagetwin reserves to mean a granule with mixed bytes.
        int modulus = storesTags ? Content.TAGS : Content.TORN;
        return "(" + String.join(" + ", terms) + ") % " + modulus;
    }

    /** Adds the sizes that the C helper functions need. They are the same for all calls. */
    private void putSizes() {
        // The size in bytes of what the program calls a page. Arg.HUGETLB is the order of a hugetlb page, or else 0.
        long unit = (long) cex.pageSize() << program.setup().get(Arg.HUGETLB);
        values.put("page-size", cex.pageSize());
        values.put("unit", unit);
        values.put("unit-kb", unit / 1024);
        // A test program uses only 256 granules of a page. In a larger page, the C macro GRANULE spreads them evenly.
        values.put("spread", unit > SMALLEST_PAGE_SIZE ? 1 : 0);

        List<String> processNames = Arg.MM.words();
        // For each page of the program, the hugetlb pool needs two pages for each process (a private copy and a
        // reservation), and one page for the mapped file.
        int poolPages = (2 * processNames.size() + 1) * program.setup().get(Arg.PAGES);
        values.put("pool-size", poolPages);
    }

    /** Adds the data values that have a special meaning. */
    private void putDataEncoding() {
        // The byte that fills the source of UFFDIO_COPY.
        values.put("copied", Content.COPIED);
        // A data value from this one on is stored as pseudo-random bytes, which do not compress.
        values.put("noise", Content.NOISE);
        // Whether the program may store such a value.
        values.put("noisy", program.calls().stream().anyMatch(Placeholders::storesNoise) ? 1 : 0);
    }

    /** Whether a call may store data that stands for pseudo-random bytes; see {@link Content#NOISE}. */
    private static boolean storesNoise(Call call) {
        return call.type().takes(Arg.DATA) && (call.get(Arg.DATA) >= Content.NOISE || call.is(Arg.VARY, "by-granule"));
    }

    private void putTestName() {
        values.put("name", cex.finding().failure().title().replaceAll(UNSAFE_IN_NAME, "_"));
    }
}
