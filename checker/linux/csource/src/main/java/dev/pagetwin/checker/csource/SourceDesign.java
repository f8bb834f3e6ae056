package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.model.code.DesignScope;
import dev.pagetwin.checker.model.design.AdiDesign;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.op.Op;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The kernel's own C files as a {@link Design}: compiled to WebAssembly, they replace the matching parts of the
 * reference. With a patch, a second design, the base, shows whether a failure is the patch's fault.
 */
public final class SourceDesign implements Design {
    /** With more slots a C tag store is too slow: after every call, the checker copies its heap and reads each slot. */
    private static final int MAX_SLOTS = 4096;

    /** A C tag store is not run on machines that can have more pages in swap at once. */
    private static final int MAX_PAGES_IN_SWAP = 300;

    private static final int GRANULES_OF_4K_PAGE = 2 * PageTagsForC.MIN_TAG_BYTES;

    /** Which code for memory tags the C files have. */
    private enum TagCode {
        NONE,
        /** arm64's functions for pages in RAM, such as {@code copy_highpage}. The reference handles swap. */
        MTE_RAM_ONLY,
        /** arm64's tag store, which keeps the tags of swapped-out pages, and perhaps the functions for RAM too. */
        MTE_STORE,
        ADI_STORE;

        static TagCode of(Map<Shim, SourceCompiler> compilers) {
            if (compilers.containsKey(Shim.ADI)) {
                return ADI_STORE;
            }
            SourceCompiler mteCompiler = compilers.get(Shim.TAGS);
            if (mteCompiler == null) {
                return NONE;
            }
            return StoreInC.isDefinedBy(mteCompiler) ? MTE_STORE : MTE_RAM_ONLY;
        }
    }

    private final String name;

    private final Map<Shim, SourceCompiler> compilers;

    private final TagCode tagCode;
    private final SourceCoverage coverage;

    private final boolean reportsLeaks;

    /** The same files without the patch; null if there is no patch, or if the patch adds all of them. */
    private final @Nullable SourceDesign base;

    private final @Nullable InheritedFailures inheritedFailures;

    private enum SavesBySlot {
        NOT_TESTED_YET,
        YES,
        NO
    }

    private volatile SavesBySlot savesBySlot = SavesBySlot.NOT_TESTED_YET;

    private volatile @Nullable List<Cpu> cpus;

    SourceDesign(
            String name, Map<Shim, SourceCompiler> compilers, @Nullable SourceDesign base, SourceCoverage coverage) {
        this(name, compilers, base, coverage, /* reportsLeaks= */ true);
    }

    private SourceDesign(
            String name,
            Map<Shim, SourceCompiler> compilers,
            @Nullable SourceDesign base,
            SourceCoverage coverage,
            boolean reportsLeaks) {
        this.name = name;
        this.compilers = compilers;
        this.tagCode = TagCode.of(compilers);
        this.coverage = coverage;
        this.reportsLeaks = reportsLeaks;
        this.base = base;
        this.inheritedFailures = base == null ? null : new InheritedFailures(base);
    }

    /**
     * {@code files} are relative to the working directory or the tree, and the patch may add them.
     *
     * @param linux the kernel tree that supplies headers, or null for the tree that contains the first file
     * @param patch takes a kernel tree, and returns the new text (ISO 8859-1) of each file that the patch changes, by
     *     path. Null if there is no patch
     */
    public record Request(
            List<Path> files,
            @Nullable Path linux,
            @Nullable Function<Path, Map<String, String>> patch,
            List<Path> includes) {
        public Request(List<Path> files, @Nullable Path linux, @Nullable Function<Path, Map<String, String>> patch) {
            this(files, linux, patch, List.of());
        }
    }

    /** @throws SourceException on a compiler error or an undefined function */
    public static SourceDesign of(Request request) throws SourceException {
        try {
            return SourceDesignBuilder.build(request);
        } catch (IOException e) {
            throw new SourceException(String.valueOf(e));
        }
    }

    private boolean hasPageTableCode() {
        return compilers.containsKey(Shim.TABLES);
    }

    private SourceCompiler compilerFor(Shim shim) {
        SourceCompiler compiler = compilers.get(shim);
        if (compiler == null) {
            throw new IllegalStateException("no file needs the shim " + shim);
        }
        return compiler;
    }

    // ---- what the design can run on

    @Override
    public String name() {
        return name;
    }

    /**
     * SPARC saves tags at unmap and scrubs them when it zeroes a page. arm64 saves at writeback and does not scrub. For
     * SPARC, the options of arm64 go back to their defaults.
     */
    @Override
    public Profile adaptProfile(Profile profile) {
        return switch (tagCode) {
            case NONE -> profile;
            case MTE_RAM_ONLY, MTE_STORE -> profile.withTagHandling(SaveAt.WRITEBACK, /* scrubs= */ false);
            case ADI_STORE -> new Profile(SaveAt.UNMAP, profile.slotCache(), profile.device(), /* scrub= */ true);
        };
    }

    @Override
    public @Nullable String skipReason(Bounds bounds) {
        // Each page size above 4K needs a compilation of its own, so only powers of two are run.
        boolean isAbove4k = bounds.granules() > GRANULES_OF_4K_PAGE;
        boolean isPowerOfTwo = Integer.bitCount(bounds.granules()) == 1;
        if (isAbove4k && !isPowerOfTwo) {
            return "no kernel has pages of this size";
        }
        boolean hasTagStoreInC = tagCode == TagCode.MTE_STORE || tagCode == TagCode.ADI_STORE;
        if (hasTagStoreInC && hasTooMuchSwap(bounds)) {
            return "swap is too large for a store in C";
        }
        boolean hasContpteBlocks = bounds.cont() > 1;
        return switch (tagCode) {
            // The only C code is for page tables, and has nothing to do without contpte.
            case NONE -> hasContpteBlocks ? null : "the design needs a machine with contpte blocks";
            case MTE_RAM_ONLY, MTE_STORE -> null;
            // All Java designs for ADI know which machines can be a SPARC, so ask one of them.
            case ADI_STORE -> AdiDesign.POSTED.skipReason(bounds);
        };
    }

    private static boolean hasTooMuchSwap(Bounds bounds) {
        int virtualPagesOfAllProcesses = bounds.mms() * bounds.vas();
        int mostPagesInSwap = Math.min(bounds.slots(), virtualPagesOfAllProcesses);
        return bounds.slots() > MAX_SLOTS || mostPagesInSwap > MAX_PAGES_IN_SWAP;
    }

    @Override
    public List<Cpu> cpus() {
        List<Cpu> result = cpus;
        if (result == null) {
            result = hasPageTableCode() ? TablesInC.cpus(compilerFor(Shim.TABLES)) : Design.super.cpus();
            cpus = result;
        }
        return result;
    }

    /** If so, some steps also run with the lock held by another task. */
    @Override
    public boolean triesLocks() {
        return compilers.values().stream().anyMatch(SourceCompiler::triesLocks);
    }

    @Override
    public int stepCost() {
        return 10; // a step takes roughly ten times as long as a step of the reference
    }

    /** The C files replace only architecture code. */
    @Override
    public boolean hasOnlyArchHooks() {
        return true;
    }

    /** Here the functions for tags in RAM, such as {@code copy_highpage}, count as part of the tag store. */
    @Override
    public boolean onlyStoresSwapTags() {
        return !hasPageTableCode();
    }

    /** The first call may run a random test. */
    @Override
    public synchronized boolean addsOnlyTagsPerSlot() {
        if (savesBySlot == SavesBySlot.NOT_TESTED_YET) {
            savesBySlot = testSavesTagsBySlot() ? SavesBySlot.YES : SavesBySlot.NO;
        }
        return savesBySlot == SavesBySlot.YES;
    }

    private boolean testSavesTagsBySlot() {
        return switch (tagCode) {
            case NONE, MTE_RAM_ONLY -> true; // the reference's tag store is used, which saves tags by slot
            case MTE_STORE -> coverage.runWithoutCoverage(() -> PerSlotStoreInC.passesTrial(compilerFor(Shim.TAGS)));
            case ADI_STORE -> false; // ADI saves tags by virtual address
        };
    }

    // ---- booting

    /** Frames start with nonzero tags, which exposes code that relies on a new frame's tags being 0. */
    @Override
    public Kernel boot(Bounds bounds) {
        Paths paths =
                hasPageTableCode() ? Paths.REFERENCE.with(PageTables.class, this::newPageTables) : Paths.REFERENCE;
        return Reference.bootWithStaleTags(bounds, newArchHooks(bounds), paths);
    }

    /** The page tables run the C code only if the machine has contpte blocks. */
    private PageTables newPageTables(Core core) {
        boolean hasContpteBlocks = core.geometry.cont() > 1;
        return hasContpteBlocks
                ? new TablesInC(compilerFor(Shim.TABLES), coverage, core.geometry, core.frames, core.arch)
                : new PageTables(core.geometry);
    }

    private ArchHooks newArchHooks(Bounds bounds) {
        return switch (tagCode) {
            case NONE -> Reference.hooksFor(bounds.profile());
            case MTE_RAM_ONLY -> new PagesInC(compilerFor(Shim.TAGS));
            case MTE_STORE -> newMteStore(compilerFor(Shim.TAGS));
            case ADI_STORE -> newAdiStore(compilerFor(Shim.ADI));
        };
    }

    private ArchHooks newMteStore(SourceCompiler compiler) {
        if (!reportsLeaks) {
            return new StoreInC(compiler).ignoringLeaks();
        }
        // PerSlotStoreInC is correct only for some C code, so a search that wants it calls addsOnlyTagsPerSlot() first.
        return savesBySlot == SavesBySlot.YES ? new PerSlotStoreInC(compiler) : new StoreInC(compiler);
    }

    private ArchHooks newAdiStore(SourceCompiler compiler) {
        return reportsLeaks ? new AdiInC(compiler) : new AdiInC(compiler).ignoringLeaks();
    }

    // ---- comparison with the base

    public @Nullable InheritedFailures inheritedFailures() {
        return inheritedFailures;
    }

    /** The copy shares this design's coverage. */
    public SourceDesign ignoringLeaks() {
        SourceDesign baseIgnoringLeaks = base == null ? null : base.ignoringLeaks();
        return new SourceDesign(name, compilers, baseIgnoringLeaks, coverage, /* reportsLeaks= */ false);
    }

    /** If so, the failure is remembered. */
    @Override
    public boolean failsWithoutPatch(Bounds bounds, Compare compare, Run failed) {
        return inheritedFailures != null
                && inheritedFailures.recordIfInherited(bounds, compare, failed.ops(), failed.failure());
    }

    // ---- coverage and reports

    @Override
    public void runEnded(boolean passed) {
        coverage.runEnded(passed);
    }

    @Override
    public String replayCommand() {
        return "linux replay";
    }

    @Override
    public DesignScope scope() {
        return new SourceScope(coverage, inheritedFailures);
    }

    @Override
    public List<String> failureNotes(Bounds bounds, Compare compare, List<Op> ops) {
        List<String> lines = new ArrayList<>();
        for (SourceCompiler compiler : compilers.values()) {
            lines.addAll(SuspectLines.of(compiler, this, bounds, compare, ops));
        }
        if (base != null) {
            Divergence baseFailure = Run.of(bounds, base, compare, ops).divergence();
            lines.add(
                    baseFailure == null
                            ? "Without the patch these steps pass."
                            : "Without the patch it " + baseFailure.summary() + ".");
        }
        return lines;
    }

    /** Runs the user's C for the tags of resident pages, with the reference implementation's tag store for swap. */
    private static final class PagesInC extends MteSwapTags {
        private final SourceCompiler compiler;
        private @MonotonicNonNull TagCalls calls;

        PagesInC(SourceCompiler compiler) {
            this.compiler = compiler;
        }

        private TagCalls calls() {
            TagCalls tagCalls = calls;
            if (tagCalls == null) {
                tagCalls = new TagCalls(compiler, env());
                calls = tagCalls;
            }
            return tagCalls;
        }

        @Override
        public void copyHighpage(@PfnNo int to, @PfnNo int from) {
            if (!calls().copyHighpageIfDefined(to, from)) {
                super.copyHighpage(to, from);
            }
        }

        @Override
        public void setPte(int mm, @VpnNo int va, long newPte) {
            if (!calls().syncTagsIfDefined(mm, va, newPte)) {
                super.setPte(mm, va, newPte);
            }
        }
    }

    private static final class SourceScope implements DesignScope {
        private final SourceCoverage coverage;

        private final @Nullable InheritedFailures inheritedFailures;

        SourceScope(SourceCoverage coverage, @Nullable InheritedFailures inheritedFailures) {
            this.coverage = coverage;
            this.inheritedFailures = inheritedFailures;
        }

        @Override
        public List<String> notes() {
            return coverage.report().fullNotes();
        }

        @Override
        public List<String> minorUntestedParts() {
            return coverage.report().shortNotes();
        }

        /** If the base has failed too, this drops all failed runs from the coverage for good: they may hide a bug. */
        @Override
        public List<String> untestedParts() {
            if (inheritedFailures == null
                    || inheritedFailures.namesOfBaseFailures().isEmpty()) {
                return coverage.report().untestedChanges();
            }
            coverage.keepOnlyPassingRuns();
            List<String> reasons = new ArrayList<>(coverage.report().untestedChanges());
            if (!reasons.isEmpty()) {
                reasons.add("the runs that the base fails too do not count");
            }
            // Failures after the base had already failed may be the patch's fault, so list them too.
            reasons.addAll(inheritedFailures.describeUndecidedFailures());
            return reasons;
        }
    }
}
