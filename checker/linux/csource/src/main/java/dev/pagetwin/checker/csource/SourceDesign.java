package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Clang;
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
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** An implementation built from kernel C files. Their functions replace the matching parts of the Java reference. */
public final class SourceDesign implements Design {
    /** The sandbox walks its whole heap after each call, and asks the C about each slot. */
    private static final int MAX_SLOTS = 4096;

    private static final int MAX_PAGES_IN_SWAP = 300;

    private final String name;
    private final @Nullable SourceCompiler tags;
    private final @Nullable SourceCompiler tables;
    private final @Nullable SourceCompiler adi;
    private final List<SourceCompiler> allCompilers;
    private final @Nullable SourceDesign before;
    private final SourceCoverage coverage;
    private final Map<Shim, SourceCompiler> compilers;
    private final @Nullable InheritedFailures inheritedFailures;
    private boolean judgesLeaks = true;
    private volatile @Nullable Boolean savedTagsOnly;
    private volatile @Nullable List<Cpu> cpus;

    private SourceDesign(
            String name, Map<Shim, SourceCompiler> compilers, @Nullable SourceDesign before, SourceCoverage coverage) {
        this.coverage = coverage;
        this.name = name;
        this.allCompilers = List.copyOf(compilers.values());
        this.before = before;
        this.compilers = compilers;
        this.inheritedFailures = before == null ? null : new InheritedFailures(before);
        this.tags = compilers.get(Shim.TAGS);
        this.tables = compilers.get(Shim.TABLES);
        this.adi = compilers.get(Shim.ADI);
    }

    /**
     * The input to compile.
     *
     * @param files such as {@code arch/arm64/mm/mteswap.c}, relative to the working directory or the tree; may be added
     *     by the patch
     * @param linux the kernel tree for headers, or null for the tree containing the first file
     * @param patch given the tree, returns the text (ISO 8859-1) of each patched file by its name there; or null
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
    public static SourceDesign of(Request wanted) throws SourceException {
        try {
            Path directory = Files.createTempDirectory("pagetwin-source");
            Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(directory)));
            List<Path> includes = wanted.includes();
            for (Path include : includes) {
                if (!Files.isRegularFile(include)) {
                    throw new SourceException(include + ": no such file");
                }
            }
            Path linux = wanted.linux();
            List<Path> files = wanted.files().stream()
                    .map(file -> resolveSource(file, linux))
                    .toList();
            Path tree = linux == null ? Shim.tree(files.get(0)) : linux;
            Function<Path, Map<String, String>> apply = wanted.patch();
            if (apply == null) {
                return of(files, includes, tree == null ? List.of() : List.of(tree), directory, null, List.of());
            }
            Path root = tree == null ? Path.of("") : tree;
            Path copies = directory.resolve("patched");
            PatchedSources patch = new PatchedSources(apply.apply(root), root, copies);
            List<Path> old = files.stream().filter(Files::exists).toList();
            SourceDesign before = old.isEmpty() ? null : base(old, includes, root, directory);
            List<Path> after =
                    new ArrayList<>(files.stream().map(patch::applied).toList());
            after.addAll(patch.addedFiles(after));
            return of(after, includes, List.of(copies, root), directory.resolve("after"), before, patch.changes());
        } catch (IOException e) {
            throw new SourceException(String.valueOf(e));
        }
    }

    /** The user's headers are for the patched files. The base may need them too, or define their names itself. */
    private static SourceDesign base(List<Path> files, List<Path> includes, Path tree, Path directory)
            throws IOException, SourceException {
        try {
            return of(files, includes, List.of(tree), directory.resolve("before"), null, List.of());
        } catch (SourceException e) {
            if (includes.isEmpty() || e.isLimit()) {
                throw e;
            }
            return of(files, List.of(), List.of(tree), directory.resolve("before-alone"), null, List.of());
        }
    }

    /** Resolves a source file, which may be given relative to the kernel tree. */
    private static Path resolveSource(Path file, @Nullable Path linux) {
        return linux == null || Files.exists(file) ? file : linux.resolve(file);
    }

    private static SourceDesign of(
            List<Path> files,
            List<Path> includes,
            List<Path> trees,
            Path directory,
            @Nullable SourceDesign before,
            List<PatchedSources.Change> changes)
            throws IOException, SourceException {
        Clang clang = Clang.find();
        SourceCoverage coverage = new SourceCoverage(changes);
        Map<Shim, SourceCompiler> compilers = new EnumMap<>(Shim.class);
        for (Map.Entry<Shim, List<Path>> group : sorted(files).entrySet()) {
            Shim shim = group.getKey();
            List<Path> own = group.getValue();
            SourceCompiler compiler =
                    new SourceCompiler(clang, shim, directory.resolve(shim.name()), own, includes, trees, coverage);
            compiler.make(
                    switch (shim) {
                        case TAGS -> TagCalls.defines(TagCalls.MIN_TAG_BYTES);
                        case TABLES -> TablesInC.defines(2);
                        case ADI -> AdiInC.defines(1);
                    });
            compilers.put(shim, compiler);
        }
        return new SourceDesign(name(files), compilers, before, coverage);
    }

    /** Groups files by shim. Files without an entry point join the first group. */
    private static Map<Shim, List<Path>> sorted(List<Path> files) throws IOException, SourceException {
        Map<Shim, List<Path>> sorted = new EnumMap<>(Shim.class);
        List<Path> helpers = new ArrayList<>();
        for (Path file : files) {
            if (!Files.isReadable(file)) {
                throw new SourceException(file + ": no such file");
            }
            Shim shim = Shim.of(new CFile(CFile.textOf(file)).functions().keySet());
            if (shim == null) {
                helpers.add(file);
            } else {
                sorted.computeIfAbsent(shim, key -> new ArrayList<>()).add(file);
            }
        }
        if (sorted.isEmpty()) {
            throw new SourceException(files.get(0) + ": defines no function that pagetwin can call, expected one of "
                    + Stream.of(Shim.values())
                            .flatMap(shim -> shim.roles().stream())
                            .collect(Collectors.joining(", ")));
        }
        sorted.values().iterator().next().addAll(helpers);
        return sorted;
    }

    /** A design name that is valid in a counterexample file. */
    private static String name(List<Path> files) {
        return files.stream()
                .filter(file -> file.toString().endsWith(".c"))
                .map(file -> String.valueOf(file.getFileName())
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^a-z0-9.]+", "-"))
                .collect(Collectors.joining("-"));
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public Profile profile(Profile profile) {
        if (adi != null) {
            return new Profile(SaveAt.UNMAP, profile.slotCache(), profile.device(), /* scrub= */ true);
        }
        return tags == null ? profile : profile.withTagHandling(SaveAt.WRITEBACK, /* scrubs= */ false);
    }

    @Override
    public @Nullable String skipReason(Bounds bounds) {
        // Each page size needs a compilation.
        if (bounds.granules() > 2 * TagCalls.MIN_TAG_BYTES && Integer.bitCount(bounds.granules()) > 1) {
            return "no kernel has pages of this size";
        }
        boolean keepsTags = adi != null || tags != null && StoreInC.isIn(tags);
        if (keepsTags
                && (bounds.slots() > MAX_SLOTS
                        || Math.min(bounds.slots(), bounds.mms() * bounds.vas()) > MAX_PAGES_IN_SWAP)) {
            return "swap is too large for a store in C";
        }
        if (adi != null) {
            return AdiDesign.POSTED.skipReason(bounds);
        }
        return tags != null || bounds.cont() > 1 ? null : "the design needs a machine with contpte blocks";
    }

    @Override
    public List<Cpu> cpus() {
        List<Cpu> known = cpus;
        if (known == null) {
            known = tables == null ? Design.super.cpus() : TablesInC.cpus(tables);
            cpus = known;
        }
        return known;
    }

    @Override
    public boolean triesLocks() {
        return allCompilers.stream().anyMatch(SourceCompiler::triesLocks);
    }

    @Override
    public int stepCost() {
        return 10;
    }

    @Override
    public boolean hasOnlyHooks() {
        return true;
    }

    @Override
    public boolean isStore() {
        return tables == null;
    }

    /** Determined by a short random test before an exhaustive search. */
    @Override
    public synchronized boolean savesTagsBySlot() {
        Boolean known = savedTagsOnly;
        if (known == null) {
            SourceCompiler store = tags;
            known = adi == null
                    && (store == null
                            || !StoreInC.isIn(store)
                            || coverage.uncounted(() -> PerSlotStoreInC.fits(store)));
            savedTagsOnly = known;
        }
        return known;
    }

    @Override
    public Kernel boot(Bounds bounds) {
        SourceCompiler c = tables;
        if (c == null) {
            return Reference.bootWithStaleTags(bounds, hooks(bounds), Paths.REFERENCE);
        }
        Paths paths = Paths.REFERENCE.with(
                PageTables.class,
                k -> k.geometry.cont() > 1
                        ? new TablesInC(c, coverage, k.geometry, k.frames, k.arch)
                        : new PageTables(k.geometry));
        return Reference.bootWithStaleTags(bounds, hooks(bounds), paths);
    }

    private ArchHooks hooks(Bounds bounds) {
        if (adi != null) {
            return judgesLeaks ? new AdiInC(adi) : new AdiInC(adi).ignoringLeaks();
        }
        if (tags == null) {
            return Reference.hooks(bounds.profile());
        }
        if (!StoreInC.isIn(tags)) {
            return new PagesInC(tags);
        }
        if (!judgesLeaks) {
            return new StoreInC(tags).ignoringLeaks();
        }
        return Boolean.TRUE.equals(savedTagsOnly) ? new PerSlotStoreInC(tags) : new StoreInC(tags);
    }

    /**
     * The failures so far that the files have without the patch too; null if there is no patch, or it adds them all.
     */
    public @Nullable InheritedFailures inheritedFailures() {
        return inheritedFailures;
    }

    /** The same code and the same base, whose runs go on past a leak. The two designs share their coverage. */
    public SourceDesign ignoringLeaks() {
        SourceDesign design =
                new SourceDesign(name, compilers, before == null ? null : before.ignoringLeaks(), coverage);
        design.judgesLeaks = false;
        return design;
    }

    @Override
    public boolean failsWithoutPatch(Bounds bounds, Compare compare, Run failed) {
        return inheritedFailures != null
                && inheritedFailures.setsAside(bounds, compare, failed.ops(), failed.failure());
    }

    @Override
    public void runEnded(boolean passed) {
        coverage.runEnded(passed);
    }

    @Override
    public String replayCommand() {
        return "linux replay";
    }

    /** Names the functions and lines that no run has reached so far, and the CPU features with which the others ran. */
    @Override
    public List<String> notes() {
        return coverage.notes();
    }

    @Override
    public List<String> reservations() {
        return coverage.reservations();
    }

    /** Why the runs so far leave the patch untested; empty if every branch that it changes ran. */
    @Override
    public List<String> untested() {
        if (inheritedFailures == null || inheritedFailures.names().isEmpty()) {
            return coverage.untested();
        }
        coverage.keepOnlyPassingRuns();
        List<String> reasons = new ArrayList<>(coverage.untested());
        if (!reasons.isEmpty()) {
            reasons.add("the runs that the base fails too do not count");
        }
        reasons.addAll(inheritedFailures.undecided());
        return reasons;
    }

    /** Explains a failing trace: the C lines involved, and the result without the patch. */
    @Override
    public List<String> failureNotes(Bounds bounds, Compare compare, List<Op> ops) {
        List<String> lines = new ArrayList<>();
        for (SourceCompiler compiler : allCompilers) {
            lines.addAll(SuspectLines.of(compiler, this, bounds, compare, ops));
        }
        if (before != null) {
            Divergence old = Run.of(bounds, before, compare, ops).divergence();
            lines.add(
                    old == null
                            ? "Without the patch these steps pass."
                            : "Without the patch it " + old.summary() + ".");
        }
        return lines;
    }

    /** Deletes a temporary directory, ignoring errors. */
    private static void delete(Path directory) {
        try (Stream<Path> paths = Files.walk(directory)) {
            paths.sorted(Comparator.reverseOrder())
                    .forEach(path -> path.toFile().delete());
        } catch (IOException e) {
            return;
        }
    }
}
