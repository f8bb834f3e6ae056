package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.guard.DesignOutput;
import dev.pagetwin.checker.design.inspect.FieldValues;
import dev.pagetwin.checker.design.inspect.Inspector;
import dev.pagetwin.checker.design.inspect.LeakRuleAdapter;
import dev.pagetwin.checker.design.lines.LineCoverage;
import dev.pagetwin.checker.design.lines.LineCoverage.LineHits;
import dev.pagetwin.checker.design.trace.FieldWriteFinder;
import dev.pagetwin.checker.design.trace.HookRecorder;
import dev.pagetwin.checker.model.code.CallTracer;
import dev.pagetwin.checker.model.code.ClassFiles;
import dev.pagetwin.checker.model.code.DesignOrigin;
import dev.pagetwin.checker.model.code.DesignProbe;
import dev.pagetwin.checker.model.code.DesignScope;
import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.checker.model.code.LeftoverSighting;
import dev.pagetwin.checker.model.code.SourceFileSearch;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.DesignParameters;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.Symmetric;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Cpu;
import java.io.File;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A design that a user has written as a Java class with {@link ArchHooks}, {@link PageTableHooks} or
 * {@link TagStorageHooks}. Each {@link #boot} creates a new instance in a new kernel.
 */
public final class UserDesign implements Design {
    private static final int SUSPECT_LINES_SHOWN = 3;

    private final DesignRequest request;
    private final List<Path> classpath;
    private final @Nullable DesignSource source;
    private final DesignClassLoader loader;
    private final Class<? extends DesignHooks> type;

    private final String argumentText;

    private final DesignTraits traits;
    private final Inspector inspector;

    private final UserDesignBooter booter;

    private final LeftoverAdvice leftoverAdvice = new LeftoverAdvice();

    UserDesign(
            DesignRequest request,
            DesignClassLoader loader,
            Class<? extends DesignHooks> type,
            DesignTraits traits,
            UserDesignBooter booter) {
        this.request = request;
        this.classpath = List.copyOf(request.classpath());
        this.source = request.source();
        this.loader = loader;
        this.type = type;
        this.argumentText = booter.instantiator().argumentText();
        this.traits = traits;
        this.inspector = booter.inspector();
        this.booter = booter;
    }

    /**
     * {@code name} is such as {@code example.Pool(8,true)}. {@code classpath} is searched besides pagetwin's own.
     *
     * @throws DesignException if there is no such class, or it is not a design
     * @throws Unsupported if the design has static state, or is not deterministic
     * @throws BadInput if the design declares a correctness property of its own, and the declaration is malformed
     */
    public static UserDesign load(String name, List<Path> classpath) throws DesignException {
        DesignRequest request = new DesignRequest(name, classpath, /* source= */ null, /* testLoader= */ null);
        return UserDesignLoader.load(request);
    }

    /** @throws DesignException as {@link #load(String, List)} does */
    public static UserDesign load(DesignSource source, String parameters) throws DesignException {
        return UserDesignLoader.load(DesignRequest.forSource(source, parameters));
    }

    /**
     * @throws DesignException if the class does not come from a file, implements no hooks, or cannot be instantiated
     *     with these parameters
     * @throws BadInput if the test has set a static field that the design reads
     */
    public static UserDesign of(Class<?> type, List<?> parameters) throws DesignException {
        return UserDesignLoader.load(DesignRequest.forLoadedClass(type, parameters));
    }

    /** @throws DesignException as {@link #of(Class, List)} does */
    public static UserDesign of(Class<?> type) throws DesignException {
        return of(type, List.of());
    }

    /**
     * The leak rule for instances of a design that the user creates.
     *
     * @throws DesignException if the class does not come from a file
     */
    public static LeakRuleAdapter leakRuleOf(Class<?> type) throws DesignException {
        return UserDesignLoader.leakRuleOf(type);
    }

    /** The full name of the class with its parameters, as {@link #load} takes it. */
    public String fullName() {
        return type.getName() + argumentText;
    }

    /** Java would otherwise keep reading a rebuilt jar's old contents. The design must not run afterwards. */
    public void closeJars() {
        loader.closeJars();
    }

    public @Nullable DesignSource source() {
        return source;
    }

    public Class<? extends DesignHooks> type() {
        return type;
    }

    /**
     * The class path with which another process can repeat this run. In a JUnit test the parent loader has many jars,
     * so they are included only if the design has used a class from a jar.
     */
    public List<Path> classpath() {
        Stream<Path> inherited = DesignClassPath.entriesOf(loader.getParent()).stream()
                .filter(entry -> loader.usesJars() || Files.isDirectory(entry));
        return Stream.concat(classpath.stream(), inherited).toList();
    }

    public LineCoverage lineCoverage() {
        return loader.lineCoverage();
    }

    @Override
    public DesignOrigin origin() {
        return new UserOrigin();
    }

    @Override
    public DesignProbe probe() {
        return new UserProbe();
    }

    @Override
    public DesignScope scope() {
        return new UserScope();
    }

    @Override
    public String name() {
        return booter.designName();
    }

    @Override
    public Profile adaptProfile(Profile profile) {
        return traits.adjustProfile(profile);
    }

    /** pagetwin cannot know how a user's design stores its tags. */
    @Override
    public boolean addsOnlyTagsPerSlot() {
        return false;
    }

    @Override
    public boolean declaresSymmetry() {
        return type.isAnnotationPresent(Symmetric.class);
    }

    /** Always true: a user's design cannot replace the core mm code. */
    @Override
    public boolean hasOnlyArchHooks() {
        return true;
    }

    @Override
    public boolean onlyStoresSwapTags() {
        return !traits.hasPageTableHooks() && !traits.hasTagStorageHooks();
    }

    @Override
    public @Nullable String skipReason(Bounds bounds) {
        return traits.skipReason(bounds);
    }

    @Override
    public boolean managesTagStorage() {
        return traits.hasTagStorageHooks();
    }

    /**
     * CPUs differ in break-before-make level and hardware dirty state, which matter only to page table hooks. If a
     * design never asks for the level, the strictest suffices.
     */
    @Override
    public List<Cpu> cpus() {
        if (!traits.hasPageTableHooks()) {
            return Design.super.cpus();
        }
        return traits.asksForBbmLevel() ? Cpu.ALL : Cpu.STRICTEST;
    }

    @Override
    public boolean triesLocks() {
        return traits.triesLocks();
    }

    /** Blames identity hash codes, since the guards already stop the usual random numbers, clocks and threads. */
    @Override
    public RuntimeException exceptionForUnrepeatedFailure() {
        Set<String> linesWithIdentityHashes = loader.linesWithIdentityHashes;
        String suspects = linesWithIdentityHashes.isEmpty()
                ? ""
                : " at " + Phrases.first(SUSPECT_LINES_SHOWN, List.copyOf(linesWithIdentityHashes));
        return new Unsupported(type.getName() + ": the design is not deterministic: a failure does not repeat "
                + "with the same steps; look for identity hash codes" + suspects
                + ", the order of a hash table, or a @Scratch field on which a hook depends");
    }

    /**
     * Refuses a design with infinitely many states, for which an exhaustive search would never end.
     *
     * @throws Unsupported if a field takes a new value after every swap-out
     */
    @Override
    public void checkFinite() {
        String field = traits.hasArchHooks() ? FieldValues.findEndless(this) : null;
        if (field != null) {
            throw new Unsupported(type.getName() + "." + field
                    + ": has a new value after every swap-out, so the states never end; "
                    + "explore with --depth, or mark the field @Scratch if no hook depends on it");
        }
    }

    /**
     * @throws BadInput if the design's constructor fails, or if a hook fails while the kernel boots
     * @throws RuntimeException if pagetwin's own code fails
     */
    @Override
    public Kernel boot(Bounds bounds) {
        return booter.boot(bounds, /* recorder= */ null);
    }

    /** Lets reports find a design's sources, and print a command that loads it again. */
    private final class UserOrigin implements DesignOrigin {
        @Override
        public List<Class<?>> classes() {
            return List.of(type);
        }

        @Override
        public @Nullable Path findSource(String file) {
            // A report names pagetwin's own files by their paths, and the design's files by their bare names.
            if (file.contains("/")) {
                return DesignOrigin.BUILT_IN.findSource(file);
            }
            for (Path directory : sourceDirectories()) {
                if (Files.isRegularFile(directory.resolve(file))) {
                    return directory.resolve(file);
                }
            }
            return SourceFileSearch.findNearClass(type, classpath(), file);
        }

        private List<Path> sourceDirectories() {
            return source == null ? List.of() : source.directories();
        }

        @Override
        public List<String> loadArguments() {
            if (source == null) {
                return arguments(fullName(), classpath());
            }
            String parameters = DesignParameters.parameterListOf(name());
            return arguments(source.file() + parameters, source.libraries());
        }

        private static List<String> arguments(String name, List<Path> classpath) {
            String entries = classpath.stream()
                    .map(path -> path.toAbsolutePath().normalize().toString())
                    .distinct()
                    .collect(Collectors.joining(File.pathSeparator));
            List<String> arguments = new ArrayList<>(List.of("--design", name));
            if (!entries.isEmpty()) {
                arguments.addAll(List.of("--classpath", entries));
            }
            return arguments;
        }

        /** pagetwin rewrites the design's bytecode, so the hash also covers the classes that do the rewriting. */
        @Override
        public String digest() {
            List<Path> rewritingCode = ClassFiles.locationsOf(UserDesign.class);
            return Digest.of(fullName(), ClassFiles.digest(rewritingCode), ClassFiles.digest(classpath()));
        }

        /**
         * Another name for counterexamples, so that a replay does not pick a built-in or sample design of this name.
         */
        @Override
        public String resolveNameClash(String name) {
            return "my-" + name;
        }

        @Override
        public String whySymmetryIsOff() {
            return "the design does not declare @Symmetric";
        }
    }

    private final class UserProbe implements DesignProbe {
        /** What one worker of a cluster has learnt. A field with leftovers held objects after all pages were freed. */
        private record WorkerCoverage(LineHits lines, Set<String> fieldsWithLeftovers) implements Serializable {}

        @Override
        public boolean tracesCalls() {
            return true;
        }

        @Override
        public CallTracer newTracer(Bounds bounds) {
            return new HookRecorder(bounds, recorder -> booter.boot(bounds, recorder));
        }

        /**
         * The source line at which the design's method {@code hook} changed a field; null unless exactly one line fits.
         */
        @Override
        public @Nullable String findLineOfChange(String hook, FieldChange change) {
            return FieldWriteFinder.lineOf(type, hook, change);
        }

        @Override
        public void showOutputOf(Runnable steps) {
            DesignOutput.rerunAndPrint(steps);
        }

        @Override
        public List<String> coverageNotes() {
            return lineCoverage().notes();
        }

        @Override
        public Serializable exportCoverage() {
            return new WorkerCoverage(lineCoverage().hits(), Set.copyOf(inspector.fieldsWithLeftovers()));
        }

        @Override
        public void mergeCoverage(Serializable exported) {
            WorkerCoverage coverage = (WorkerCoverage) exported;
            lineCoverage().merge(coverage.lines());
            inspector.fieldsWithLeftovers().addAll(coverage.fieldsWithLeftovers());
        }
    }

    private final class UserScope implements DesignScope {
        @Override
        public List<String> conditionsToReach() {
            return inspector.conditionsToReach();
        }

        @Override
        public List<String> conditionsForExhaustiveSearch() {
            return inspector.conditionsWithoutScratch();
        }

        @Override
        public List<String> partsLeftOutOfExhaustiveSearch() {
            return inspector.scratchReaders();
        }

        @Override
        public boolean hasLeftovers() {
            return !inspector.fieldsWithLeftovers().isEmpty();
        }

        @Override
        public List<String> notes() {
            return inspector.notes();
        }

        @Override
        public List<String> minorUntestedParts() {
            return inspector.declaredFields();
        }

        @Override
        public List<String> untestedParts() {
            List<String> untested = new ArrayList<>(inspector.untestedParts());
            if (traits.scrubs() && traits.hasTagStorageHooks()) {
                untested.add("the hooks for tag storage never run, since scrubs() needs tag storage for every page");
            }
            return untested;
        }

        @Override
        public void noteRuns(LeftoverSighting runs) {
            leftoverAdvice.note(inspector.fieldsWithLeftovers(), runs);
        }

        @Override
        public @Nullable String stepsOfAdvice() {
            return hasLeftovers() ? leftoverReport().stepFile() : null;
        }

        @Override
        public List<String> adviceForUntestedParts() {
            if (!hasLeftovers()) {
                return List.of();
            }
            List<String> lines = new ArrayList<>(leftoverReport().lines());
            lines.addAll(inspector.linesToAdd());
            return lines;
        }

        private LeftoverAdvice.Report leftoverReport() {
            Design strict = new UserDesign(request, loader, type, traits, booter.failingOnLeftovers());
            return leftoverAdvice.report(inspector.fieldsWithLeftovers(), strict, request);
        }

        @Override
        public @Nullable String fieldWithMostValues() {
            return inspector.fieldWithMostValues();
        }
    }
}
