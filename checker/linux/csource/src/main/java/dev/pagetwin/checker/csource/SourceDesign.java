package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.model.design.AdiDesign;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.op.Op;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A {@link Design}, that is, an implementation for the checker to test, made of the kernel's own C files.
 *
 * <p>The files are compiled to WebAssembly, and their functions replace the matching parts of the Java reference
 * implementation. There are three kinds of file, each with a {@link Shim} and a compiler of its own: arm64's memory
 * tags, arm64's contpte page tables, and SPARC's ADI tags.
 *
 * <p>With a patch, the files are compiled twice. This design runs the patched code. Its <em>base</em> runs the
 * unpatched code, which shows whether a failure is the patch's fault.
 */
public final class SourceDesign implements Design {
    /**
     * The most swap slots if C code stores the tags of swapped-out pages. More would be too slow, since the checker
     * saves the whole C heap and reads each slot's tags after every call.
     */
    private static final int MAX_SLOTS = 4096;

    /** The most pages that may be in swap at once, for the same reason. */
    private static final int MAX_PAGES_IN_SWAP = 300;

    /** A granule is the part of a page that has one tag, and a byte holds two tags. */
    private static final int GRANULES_OF_4K_PAGE = 2 * PageTagsForC.MIN_TAG_BYTES;

    private final String name;
    // The compiler for each kind of file, or null if no file is of that kind.
    private final @Nullable SourceCompiler tagsCompiler;
    private final @Nullable SourceCompiler tablesCompiler;
    private final @Nullable SourceCompiler adiCompiler;
    private final List<SourceCompiler> allCompilers;
    /** The same files without the patch; null if there is no patch, or if the patch adds all of them. */
    private final @Nullable SourceDesign base;

    private final SourceCoverage coverage;
    private final Map<Shim, SourceCompiler> compilers;
    /** Judges whether the base has a failure too; null if there is no base. */
    private final @Nullable InheritedFailures inheritedFailures;
    /** Whether leaked memory fails a run. False in the result of {@link #ignoringLeaks}. */
    private boolean reportsLeaks = true;
    /** The cached result of {@link #savesTagsBySlot}; null until it is first called. */
    private volatile @Nullable Boolean savesTagsBySlot;
    /** The cached result of {@link #cpus()}; null until it is first called. */
    private volatile @Nullable List<Cpu> cpus;

    SourceDesign(
            String name, Map<Shim, SourceCompiler> compilers, @Nullable SourceDesign base, SourceCoverage coverage) {
        this.coverage = coverage;
        this.name = name;
        this.allCompilers = List.copyOf(compilers.values());
        this.base = base;
        this.compilers = compilers;
        this.inheritedFailures = base == null ? null : new InheritedFailures(base);
        this.tagsCompiler = compilers.get(Shim.TAGS);
        this.tablesCompiler = compilers.get(Shim.TABLES);
        this.adiCompiler = compilers.get(Shim.ADI);
    }

    /**
     * The input to compile.
     *
     * @param files such as {@code arch/arm64/mm/mteswap.c}, relative to the working directory or the tree; may be added
     *     by the patch
     * @param linux the kernel tree for headers, or null for the tree containing the first file
     * @param patch a function that applies the patch to a tree. It maps the path of each patched file to the new text
     *     (ISO 8859-1). Null if there is no patch
     * @param includes the user's headers, with names that the stubs lack
     */
    public record Request(
            List<Path> files,
            @Nullable Path linux,
            @Nullable Function<Path, Map<String, String>> patch,
            List<Path> includes) {
        /** A request without headers of the user. */
        public Request(List<Path> files, @Nullable Path linux, @Nullable Function<Path, Map<String, String>> patch) {
            this(files, linux, patch, List.of());
        }
    }

    /**
     * Compiles the files.
     *
     * @throws SourceException on a compiler error or an undefined function
     */
    public static SourceDesign of(Request request) throws SourceException {
        try {
            return SourceDesignBuilder.build(request);
        } catch (IOException e) {
            throw new SourceException(String.valueOf(e));
        }
    }

    // ---- what the design can run on

    @Override
    public String name() {
        return name;
    }

    /** Adjusts the specification's options to the C code: SPARC saves tags at unmap, and arm64 at writeback. */
    @Override
    public Profile profile(Profile profile) {
        if (adiCompiler != null) {
            return new Profile(SaveAt.UNMAP, profile.slotCache(), profile.device(), /* scrub= */ true);
        }
        return tagsCompiler == null ? profile : profile.withTagHandling(SaveAt.WRITEBACK, /* scrubs= */ false);
    }

    @Override
    public @Nullable String skipReason(Bounds bounds) {
        // Each page size above 4K needs a compilation of its own, so only powers of two are run.
        boolean isAbove4k = bounds.granules() > GRANULES_OF_4K_PAGE;
        boolean isPowerOfTwo = Integer.bitCount(bounds.granules()) == 1;
        if (isAbove4k && !isPowerOfTwo) {
            return "no kernel has pages of this size";
        }
        boolean hasTagStoreInC = adiCompiler != null || (tagsCompiler != null && StoreInC.isDefinedBy(tagsCompiler));
        int mostPagesInSwap = Math.min(bounds.slots(), bounds.mms() * bounds.vas());
        if (hasTagStoreInC && (bounds.slots() > MAX_SLOTS || mostPagesInSwap > MAX_PAGES_IN_SWAP)) {
            return "swap is too large for a store in C";
        }
        if (adiCompiler != null) {
            // The C code for ADI needs the same kind of machine as the Java design for ADI.
            return AdiDesign.POSTED.skipReason(bounds);
        }
        // Without contpte blocks, page table code alone has nothing to do.
        boolean hasContpteBlocks = bounds.cont() > 1;
        return tagsCompiler != null || hasContpteBlocks ? null : "the design needs a machine with contpte blocks";
    }

    /** The CPU models to test on. Only page table code in C can need more than the default. */
    @Override
    public List<Cpu> cpus() {
        List<Cpu> result = cpus;
        if (result == null) {
            result = tablesCompiler == null ? Design.super.cpus() : TablesInC.cpus(tablesCompiler);
            cpus = result;
        }
        return result;
    }

    /** Whether the C code has a trylock. Some steps are then also run with the lock held by another task. */
    @Override
    public boolean triesLocks() {
        return allCompilers.stream().anyMatch(SourceCompiler::triesLocks);
    }

    @Override
    public int stepCost() {
        return 10; // a step in the sandbox is much slower than a step in Java
    }

    /** Always true: the C code replaces no core mm code, so the reference decides which steps are rejected. */
    @Override
    public boolean hasOnlyHooks() {
        return true;
    }

    /** Whether the design only handles tags, and has no page table code. */
    @Override
    public boolean onlyStoresSwapTags() {
        return tablesCompiler == null;
    }

    /** Whether the saved tags of each slot are the C code's whole state. The first call runs a short random test. */
    @Override
    public synchronized boolean savesTagsBySlot() {
        Boolean result = savesTagsBySlot;
        if (result == null) {
            result = testSavesTagsBySlot();
            savesTagsBySlot = result;
        }
        return result;
    }

    private boolean testSavesTagsBySlot() {
        if (adiCompiler != null) {
            return false; // ADI saves tags by virtual address
        }
        SourceCompiler store = tagsCompiler;
        if (store == null || !StoreInC.isDefinedBy(store)) {
            return true; // the Java reference's tag store is used, which saves tags by slot
        }
        // Run the random test, and keep it out of the coverage report.
        return coverage.runWithoutCoverage(() -> PerSlotStoreInC.passesTrial(store));
    }

    // ---- booting

    /**
     * Boots the Java reference with the C code plugged in. Each frame starts with nonzero ("stale") tags, which exposes
     * code that relies on the tags of a new frame being 0.
     */
    @Override
    public Kernel boot(Bounds bounds) {
        SourceCompiler compiler = tablesCompiler;
        if (compiler == null) {
            return Reference.bootWithStaleTags(bounds, hooks(bounds), Paths.REFERENCE);
        }
        // Replace the reference's page tables with the C code, if the machine has contpte blocks.
        Paths paths = Paths.REFERENCE.with(
                PageTables.class,
                kernel -> kernel.geometry.cont() > 1
                        ? new TablesInC(compiler, coverage, kernel.geometry, kernel.frames, kernel.arch)
                        : new PageTables(kernel.geometry));
        return Reference.bootWithStaleTags(bounds, hooks(bounds), paths);
    }

    /**
     * Chooses the arch hooks. They come from the C files if these define any, and otherwise from the Java reference.
     */
    private ArchHooks hooks(Bounds bounds) {
        if (adiCompiler != null) {
            return reportsLeaks ? new AdiInC(adiCompiler) : new AdiInC(adiCompiler).ignoringLeaks();
        }
        if (tagsCompiler == null) {
            return Reference.hooks(bounds.profile());
        }
        if (!StoreInC.isDefinedBy(tagsCompiler)) {
            // The C code has no tag store, only functions for the tags of resident pages.
            return new PagesInC(tagsCompiler);
        }
        if (!reportsLeaks) {
            return new StoreInC(tagsCompiler).ignoringLeaks();
        }
        // PerSlotStoreInC has smaller snapshots, but is sound only after the test in savesTagsBySlot() has passed.
        boolean isKnownToSaveBySlot = Boolean.TRUE.equals(savesTagsBySlot);
        return isKnownToSaveBySlot ? new PerSlotStoreInC(tagsCompiler) : new StoreInC(tagsCompiler);
    }

    // ---- comparison with the base

    /** The failures so far that also occur without the patch; null if there is no base. */
    public @Nullable InheritedFailures inheritedFailures() {
        return inheritedFailures;
    }

    /** Returns a copy of this design in which leaked memory does not fail a run. The two share their coverage. */
    public SourceDesign ignoringLeaks() {
        SourceDesign design = new SourceDesign(name, compilers, base == null ? null : base.ignoringLeaks(), coverage);
        design.reportsLeaks = false;
        return design;
    }

    /** Whether the base fails the same steps. The failure is then remembered, and not blamed on the patch. */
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

    /** Names the functions and lines that no run has reached so far, and the CPU features that the code has seen. */
    @Override
    public List<String> notes() {
        return coverage.report().notes();
    }

    /** Short phrases for what a PASS has not tested. */
    @Override
    public List<String> notTestedRemarks() {
        return coverage.report().reservations();
    }

    /** Why the runs so far leave the patch untested; empty if every branch that it changes ran. */
    @Override
    public List<String> untestedParts() {
        if (inheritedFailures == null || inheritedFailures.names().isEmpty()) {
            return coverage.report().untested();
        }
        // The base has failures, which may hide bugs of the patch. So only code in passing runs counts as tested.
        coverage.keepOnlyPassingRuns();
        List<String> reasons = new ArrayList<>(coverage.report().untested());
        if (!reasons.isEmpty()) {
            reasons.add("the runs that the base fails too do not count");
        }
        // Add the failures that may or may not be the patch's fault, because the base failed at an earlier step.
        reasons.addAll(inheritedFailures.describeUndecidedFailures());
        return reasons;
    }

    /** Explains a failing trace: the C lines involved, and the result without the patch. */
    @Override
    public List<String> failureNotes(Bounds bounds, Compare compare, List<Op> ops) {
        List<String> lines = new ArrayList<>();
        for (SourceCompiler compiler : allCompilers) {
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
}
