package dev.pagetwin.checker.linux.guest.calls;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.monitor.ContpteRule;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What a kernel under test can do: its page size, and the optional {@link Feature}s that it lacks. This decides which
 * test programs can run on it.
 *
 * <p>A test program is a list of calls (system calls and memory accesses). Its first line, the <em>setup</em>, holds
 * its settings, and is represented as a {@link Call} too.
 *
 * @param release as {@code uname -r} prints it
 * @param pageSize in bytes
 * @param missing the features that the kernel lacks, each with the reason
 * @param countsSlabs whether the kernel counts slab objects exactly ({@code CONFIG_SLUB_DEBUG}). Only then can a leak
 *     of saved tags be seen, since they are kmalloc objects
 */
public record Capabilities(String release, int pageSize, Map<Feature, Reason> missing, boolean countsSlabs) {
    private static final int MAX_DISK_FILE_BYTES = 4 << 20;

    /** Why a feature is missing. */
    public record Reason(String text, Cause cause) {
        /**
         * How the feature's probe has ended. The probe is the small program that tests whether the kernel has the
         * feature.
         */
        public enum Cause {
            /** The request has failed, usually because the kernel does not know it, or no probe could be tried. */
            UNAVAILABLE,
            /** The kernel knows the request, and forbids it. */
            FORBIDDEN,
            /**
             * The executor, the program that makes the calls in the guest, has failed in a step of its own. So the
             * kernel may still have the feature.
             */
            UNFINISHED,
            /** The calls succeed, and do nothing. */
            NO_EFFECT
        }

        public static Reason unavailable(String text) {
            return new Reason(text, Cause.UNAVAILABLE);
        }

        @Override
        public String toString() {
            return text;
        }
    }

    /** The name of a swap device that this kernel supports. Falls back to "loop" without checking for support. */
    public String anySwapDevice() {
        if (has(Feature.ZRAM)) {
            return "zram";
        }
        return has(Feature.BRD) ? "brd" : "loop";
    }

    public boolean has(Feature feature) {
        return !missing.containsKey(feature);
    }

    /** The pages in a contpte block, which is the kernel's {@code CONT_PTES}. {@code pageSize} is in bytes. */
    public static int blockPages(int pageSize) {
        int pageShift = Integer.numberOfTrailingZeros(pageSize);
        // The second argument selects the level of the page table: a PTE covers one page.
        return ContpteRule.blockSize(pageShift, /* shift= */ pageShift);
    }

    /** The folio order of a contpte block. */
    public int contOrder() {
        return Integer.numberOfTrailingZeros(blockPages(pageSize));
    }

    /** The folio order of a PMD mapping. */
    public int pmdOrder() {
        int ptesPerTable = pageSize / Long.BYTES;
        return Integer.numberOfTrailingZeros(ptesPerTable);
    }

    /**
     * Replaces the placeholders in the text of a program with this kernel's numbers. {@code CONT} and {@code PMD} are
     * folio orders, and {@code HUGE} is the number of pages in a PMD. With 4 KB pages, they are 4, 9 and 512.
     */
    public String resolve(String program) {
        return program.replace("CONT+1", "" + (contOrder() + 1))
                .replace("CONT", "" + contOrder())
                .replace("PMD", "" + pmdOrder())
                .replace("HUGE", "" + (1 << pmdOrder()));
    }

    /** Whether the file that a program maps fits on the guest's disk. Always true if that file is a memfd. */
    public boolean fitsDisk(Call setup) {
        boolean isOnDisk = setup.has(Arg.FILE);
        return !isOnDisk || (long) setup.get(Arg.PAGES) * pageSize <= MAX_DISK_FILE_BYTES;
    }

    /** A missing feature that a call needs, or null. */
    public @Nullable Feature missingFeatureFor(Call setup, Call call) {
        Feature.CallInProgram use = new Feature.CallInProgram(setup, call, pmdOrder());
        for (Feature feature : missing.keySet()) {
            if (feature.neededBy(use)) {
                return feature;
            }
        }
        return null;
    }

    /** A missing feature that a program needs, or null. */
    public @Nullable Feature missingFeatureFor(Program program) {
        // The arguments of the setup can need features too, so it is checked like any other call.
        Feature feature = missingFeatureFor(program.setup(), /* call= */ program.setup());
        for (Call call : program.calls()) {
            if (feature == null) {
                feature = missingFeatureFor(program.setup(), call);
            }
        }
        return feature;
    }
}
