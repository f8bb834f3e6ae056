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
 * Lets pagetwin test the kernel's own C files, by presenting them as a {@link Design}: a variant of the Java
 * implementation.
 *
 * <p>The files are compiled to WebAssembly. Their functions replace the matching parts of the <em>reference</em>, which
 * is the unmodified Java implementation. There are three kinds of file: arm64's memory tags, arm64's contpte page
 * tables, and SPARC's ADI tags. Each kind has its own stub headers (a {@link Shim}) and its own compiler.
 *
 * <p>With a patch, the files are compiled twice. This design runs the patched code. A second design, the <em>base</em>,
 * runs the unpatched code, and shows whether a failure is the patch's fault.
 */
public final class SourceDesign implements Design {
    /**
     * The largest number of swap slots, if C code stores the tags of swapped-out pages. More would be too slow: after
     * every call, the checker copies the whole C heap and reads each slot's tags.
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
    /** Finds and remembers the failures that the base has too; null if there is no base. */
    private final @Nullable InheritedFailures inheritedFailures;
    /** Whether leaked memory fails a run. False in the result of {@link #ignoringLeaks}. */
    private boolean reportsLeaks = true;
    /** The cached result of {@link #savesTagsBySlot()}; null until that method is first called. */
    private volatile @Nullable Boolean savesTagsBySlot;
    /** The cached result of {@link #cpus()}; null until that method is first called. */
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
     * @param files such as {@code arch/arm64/mm/mteswap.c}, relative to the working directory or the kernel tree. A
     *     file need not exist yet if the patch adds it
     * @param linux the kernel tree that supplies headers, or null for the tree that contains the first file
     * @param patch takes a kernel tree, and returns the new text (ISO 8859-1) of each file that the patch changes, by
     *     path. Null if there is no patch
     * @param includes extra headers from the user, which define names that the stub headers lack
     */
    public record Request(
            List<Path> files,
            @Nullable Path linux,
            @Nullable Function<Path, Map<String, String>> patch,
            List<Path> includes) {
        /** A request without extra headers. */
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

    /**
     * Adjusts the specification's options to the C code. SPARC saves a page's tags at unmap, and clears the tags of
     * every page that it zeroes ({@code scrub}). arm64 saves tags at writeback, and does not scrub.
     */
    @Override
    public Profile profile(Profile profile) {
        if (adiCompiler != null) {
            return new Profile(SaveAt.UNMAP, profile.slotCache(), profile.device(), /* scrub= */ true);
        }
        return tagsCompiler == null ? profile : profile.withTagHandling(SaveAt.WRITEBACK, /* scrubs= */ false);
    }

    /** Why this design cannot run on a simulated machine of this size, or null if it can. */
    @Override
    public @Nullable String skipReason(Bounds bounds) {
        // Each page size above 4K needs a compilation of its own, so only powers of two are run.
        boolean isAbove4k = bounds.granules() > GRANULES_OF_4K_PAGE;
        boolean isPowerOfTwo = Integer.bitCount(bounds.granules()) == 1;
        if (isAbove4k && !isPowerOfTwo) {
            return "no kernel has pages of this size";
        }
        boolean hasTagStoreInC = adiCompiler != null || (tagsCompiler != null && StoreInC.isDefinedBy(tagsCompiler));
        // mms is the number of address spaces, and vas the number of virtual pages in each.
        int mostPagesInSwap = Math.min(bounds.slots(), bounds.mms() * bounds.vas());
        if (hasTagStoreInC && (bounds.slots() > MAX_SLOTS || mostPagesInSwap > MAX_PAGES_IN_SWAP)) {
            return "swap is too large for a store in C";
        }
        if (adiCompiler != null) {
            // The C code for ADI needs the same kind of machine as POSTED, a Java design for ADI.
            return AdiDesign.POSTED.skipReason(bounds);
        }
        if (tagsCompiler != null) {
            return null;
        }
        // The only C code is for page tables. It has work to do only if a contpte block has several PTEs.
        boolean hasContpteBlocks = bounds.cont() > 1;
        return hasContpteBlocks ? null : "the design needs a machine with contpte blocks";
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
        return 10; // a step takes roughly ten times as long as a step of the reference
    }

    /** Always true: the C code supplies only arch hooks, and all core mm code is the reference's. */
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
        SourceCompiler compiler = tagsCompiler;
        if (compiler == null || !StoreInC.isDefinedBy(compiler)) {
            return true; // the reference's tag store is used, which saves tags by slot
        }
        // Run the random test, and keep it out of the coverage report.
        return coverage.runWithoutCoverage(() -> PerSlotStoreInC.passesTrial(compiler));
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
        // A search takes snapshots of the C state. PerSlotStoreInC records only each slot's tags, not the whole C heap.
        // That is sound only after the test in savesTagsBySlot() has passed.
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

    /** Whether the base fails on the same steps. If so, the failure is remembered, and not blamed on the patch. */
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

    /** Lists the functions and lines that no run has reached so far, and the CPU features with which the code ran. */
    @Override
    public List<String> notes() {
        return coverage.report().fullNotes();
    }

    /** Short phrases that say what was not tested, for the summary of a PASS. */
    @Override
    public List<String> notTestedRemarks() {
        return coverage.report().shortNotes();
    }

    /** Why the runs so far leave the patch untested; empty if every branch that it changes ran. */
    @Override
    public List<String> untestedParts() {
        if (inheritedFailures == null || inheritedFailures.names().isEmpty()) {
            return coverage.report().untestedChanges();
        }
        // The base has failures, which may hide bugs of the patch. So only code in passing runs counts as tested.
        coverage.keepOnlyPassingRuns();
        List<String> reasons = new ArrayList<>(coverage.report().untestedChanges());
        if (!reasons.isEmpty()) {
            reasons.add("the runs that the base fails too do not count");
        }
        // In some tests the patched code failed, but the base had already failed at an earlier step. Those failures may
        // or may not be the patch's fault, so list them too.
        reasons.addAll(inheritedFailures.describeUndecidedFailures());
        return reasons;
    }

    /** Explains why the steps {@code ops} fail: names the suspect C lines, and gives the result without the patch. */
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
