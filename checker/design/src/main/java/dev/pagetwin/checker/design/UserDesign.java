package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.inspect.Inspector;
import dev.pagetwin.checker.design.inspect.TestStaticsCheck;
import dev.pagetwin.checker.design.lines.LineCoverage;
import dev.pagetwin.checker.design.lines.StaticReads;
import dev.pagetwin.checker.design.trace.HookRecorder;
import dev.pagetwin.checker.model.code.DesignOrigin;
import dev.pagetwin.checker.model.code.DesignProbe;
import dev.pagetwin.checker.model.design.DesignException;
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
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A design (an implementation under test) that a user has written as a Java class. The kernel calls the design's
 * methods, which are called hooks. The class implements one or more of {@link ArchHooks}, {@link PageTableHooks} and
 * {@link TagStorageHooks}, and runs under the core mm code of pagetwin's reference implementation. {@code ArchHooks}
 * saves and restores arm64's memory tags when pages are swapped, {@code PageTableHooks} changes page tables, and
 * {@code TagStorageHooks} manages the memory in which tags lie.
 *
 * <p>The static methods load a design in three steps:
 *
 * <ol>
 *   <li>A new {@link DesignClassLoader} loads the class. It rewrites the bytecode to detect hangs, check locks and
 *       measure line coverage. A class that a JUnit test has already loaded is therefore loaded a second time.
 *   <li>{@link DesignConstructors} finds the constructor for the parameters in the design's name.
 *   <li>The {@link Inspector} runs the design on some workloads, to learn in which fields it keeps saved tags. Later
 *       runs look for leaks in those fields.
 * </ol>
 *
 * <p>Each {@link #boot} then creates a new instance of the class, in a new kernel. The remaining methods answer the
 * checker's questions about the design, from its {@link DesignTraits} and from the inspector.
 */
public final class UserDesign implements Design {
    /** How many source lines {@link #exceptionForUnrepeatedFailure} names. */
    private static final int SUSPECT_LINES_SHOWN = 3;

    private final List<Path> classpath;
    private final @Nullable DesignSource source;
    private final DesignClassLoader loader;
    private final Class<? extends DesignHooks> type;

    /** The constructor's arguments as text, such as {@code (8,true)}; empty if there are none. */
    private final String argumentText;

    private final DesignTraits traits;
    private final Inspector inspector;
    private final UserDesignBooter booter;

    private UserDesign(
            DesignRequest request, DesignClassLoader loader, DesignInstantiator instantiator, boolean learnsLeaks)
            throws DesignException {
        this.classpath = List.copyOf(request.classpath());
        this.source = request.source();
        this.loader = loader;
        this.argumentText = instantiator.argumentText();
        // No kernel uses this instance. It only tells which hooks the design has, and how they are configured.
        DesignHooks sample = instantiator.newInstance();
        this.type = sample.getClass();
        this.traits = DesignTraits.read(sample, loader.lineCoverage());
        this.inspector = new Inspector(
                instantiator::newInstanceUnchecked,
                loader.loadedClasses,
                learnsLeaks,
                traits.triesLocks(),
                DesignLoadSteps.analyseLeakCheck(type, loader));
        TestStaticsCheck testStatics = watchStaticFields(type, loader, request.testLoader());
        testStatics.requireUnset();
        this.booter = new UserDesignBooter(type.getSimpleName() + argumentText, instantiator, inspector, testStatics);
        // The inspector has run the design without comparing it with the specification. The lines that have run so far
        // are thus not tested, and must not count as covered.
        loader.lineCoverage().reset();
    }

    /**
     * Prepares to detect a mistake of a JUnit test: setting a static field of the design. The test has its own copy of
     * the class, so the reloaded class would not see the new value.
     */
    private static TestStaticsCheck watchStaticFields(
            Class<?> type, DesignClassLoader loader, @Nullable ClassLoader testLoader) {
        if (testLoader == null) {
            return TestStaticsCheck.NONE;
        }
        StaticReads reads = StaticReads.search(type.getName(), loader::ownClassFile);
        return TestStaticsCheck.learnDefaults(reads, testLoader, loader.newLoaderForSameDesign(), loader.loadedClasses);
    }

    /**
     * Loads a design.
     *
     * @param name the full name of the class, and its parameters if it has any: {@code example.Pool(8,true)}
     * @param classpath where to look besides pagetwin itself: jar files and directories
     * @throws DesignException if there is no such class, or it is not a design
     * @throws Unsupported if the design has static state, or is not deterministic
     * @throws BadInput if a property that the design declares is malformed
     */
    public static UserDesign load(String name, List<Path> classpath) throws DesignException {
        DesignRequest request = new DesignRequest(name, classpath, /* source= */ null, /* testLoader= */ null);
        return load(request, /* learnsLeaks= */ true);
    }

    /**
     * Loads a design that was compiled from its source.
     *
     * @param parameters such as {@code (8,true)}, or empty
     * @throws DesignException as {@link #load(String, List)} does
     */
    public static UserDesign load(DesignSource source, String parameters) throws DesignException {
        return load(DesignRequest.forSource(source, parameters), /* learnsLeaks= */ true);
    }

    /**
     * Reloads a class that a JUnit test has already loaded.
     *
     * @param parameters the arguments of its constructor
     * @throws DesignException if the class does not come from a file, implements no hooks, or cannot be instantiated
     *     with these parameters
     * @throws BadInput if the test has set a static field that the design reads
     */
    public static UserDesign of(Class<?> type, List<?> parameters) throws DesignException {
        return load(DesignRequest.forLoadedClass(type, parameters), /* learnsLeaks= */ true);
    }

    /**
     * Reloads a class without parameters.
     *
     * @throws DesignException as {@link #of(Class, List)} does
     */
    public static UserDesign of(Class<?> type) throws DesignException {
        return of(type, List.of());
    }

    /**
     * Loads a design without the inspector's workloads, so that no hook is called yet. Leaks in its fields then go
     * unnoticed, so the result must not be used to decide PASS or FAIL. {@link DebuggerReplay} uses such a design, so
     * that a debugger's breakpoint in a hook stops in the counterexample and not in the workloads.
     *
     * @param testLoader the class loader of the JUnit test that has already loaded the design; null outside a test
     * @throws DesignException as {@link #load} does
     */
    public static UserDesign loadWithoutLeakCheck(String name, List<Path> classpath, @Nullable ClassLoader testLoader)
            throws DesignException {
        return load(new DesignRequest(name, classpath, /* source= */ null, testLoader), /* learnsLeaks= */ false);
    }

    /**
     * Reloads a class that a JUnit test has already loaded, without calling its hooks.
     *
     * @throws DesignException as {@link #of(Class, List)} does
     */
    public static UserDesign loadWithoutLeakCheck(Class<?> type, List<?> parameters) throws DesignException {
        return load(DesignRequest.forLoadedClass(type, parameters), /* learnsLeaks= */ false);
    }

    /** @param learnsLeaks whether the inspector runs its workloads */
    private static UserDesign load(DesignRequest request, boolean learnsLeaks) throws DesignException {
        DesignClassLoader loader = request.newLoader();
        Class<?> type = DesignLoadSteps.loadClass(request, loader);
        try {
            DesignLoadSteps.requireAllHooks(type);
            return new UserDesign(request, loader, DesignConstructors.findMatching(type, request.name()), learnsLeaks);
        } catch (DesignException | BadInput e) {
            throw e;
        } catch (Throwable e) {
            throw DesignLoadSteps.explainLoadFailure(request.name(), e);
        }
    }

    /** The full name of the class with its parameters, as {@link #load} takes it. */
    public String fullName() {
        return type.getName() + argumentText;
    }

    /**
     * Closes the jars of the class path, since Java would otherwise keep reading their old contents after they are
     * rebuilt. The design must not run afterwards.
     */
    public void closeJars() {
        loader.closeJars();
    }

    /** The Java file that pagetwin has compiled; null if the design was given as a class. */
    public @Nullable DesignSource source() {
        return source;
    }

    /** The design's class, as it was loaded for the run. */
    public Class<? extends DesignHooks> type() {
        return type;
    }

    /**
     * The class path with which another process can repeat this run. A JUnit test has many jars on its class path.
     * These jars are left out if the design has needed no class from any jar.
     */
    public List<Path> classpath() {
        Stream<Path> inherited = DesignClassPath.entriesOf(loader.getParent()).stream()
                .filter(entry -> loader.usesJars() || Files.isDirectory(entry));
        return Stream.concat(classpath.stream(), inherited).toList();
    }

    /** The lines of the design that have run since it was loaded. */
    public LineCoverage lineCoverage() {
        return loader.lineCoverage();
    }

    /**
     * The names of the design's fields that still held unexplained objects after a run had freed all pages. These may
     * be leaks. If the runs are spread over a cluster, the coordinating process adds the names that its workers have
     * found to this set.
     */
    Set<String> fieldsWithLeftovers() {
        return inspector.fieldsWithLeftovers();
    }

    /** Tells the reports where the user's class has come from. */
    @Override
    public DesignOrigin origin() {
        return new UserOrigin(this);
    }

    /** Lets the checker observe the design's hook calls, output and line coverage while it runs. */
    @Override
    public DesignProbe probe() {
        return new UserProbe(this);
    }

    @Override
    public String name() {
        return booter.designName();
    }

    /** Adjusts a profile, which is the kernel's swap configuration, to when this design saves and zeroes tags. */
    @Override
    public Profile profile(Profile profile) {
        return traits.adjustProfile(profile);
    }

    /**
     * Whether the design's only state is one set of saved tags per swap slot. Always false, since pagetwin cannot know
     * how a user's design stores its tags.
     */
    @Override
    public boolean savesTagsBySlot() {
        return false;
    }

    /** Whether the author declares that the numbering of processes, pages and slots makes no difference. */
    @Override
    public boolean declaresSymmetry() {
        return type.isAnnotationPresent(Symmetric.class);
    }

    /** Always true: a user's design cannot replace the core mm code. */
    @Override
    public boolean hasOnlyHooks() {
        return true;
    }

    /** Whether the design does nothing but store the tags of swapped-out pages. */
    @Override
    public boolean onlyStoresSwapTags() {
        return !traits.hasPageTableHooks() && !traits.hasTagStorageHooks();
    }

    /** Why the design cannot be tested on a machine of this size and configuration; null if it can. */
    @Override
    public @Nullable String skipReason(Bounds bounds) {
        return traits.skipReason(bounds);
    }

    @Override
    public boolean managesTagStorage() {
        return traits.hasTagStorageHooks();
    }

    /**
     * The CPU models to test. Only page table hooks depend on the CPU. If the design never asks for the
     * break-before-make level, the strictest CPUs suffice, since the other CPUs only allow more.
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

    /** The names of the design's {@code @Sometimes} methods: conditions that its author expects a run to reach. */
    @Override
    public List<String> conditionsToReach() {
        return inspector.conditionsToReach();
    }

    @Override
    public List<String> notes() {
        return inspector.notes();
    }

    /** The caveats that a PASS lists as "not tested". */
    @Override
    public List<String> notTestedRemarks() {
        return inspector.notTestedRemarks();
    }

    /** The parts of the design that were not tested, and that turn a PASS into INCONCLUSIVE. */
    @Override
    public List<String> untestedParts() {
        List<String> untested = new ArrayList<>(inspector.untestedParts());
        if (traits.scrubs() && managesTagStorage()) {
            untested.add("the hooks for tag storage never run, since scrubs() needs tag storage for every page");
        }
        return untested;
    }

    /** Advice on how to get the {@link #untestedParts} tested. */
    @Override
    public List<String> adviceForUntestedParts() {
        return inspector.adviceForUntestedParts();
    }

    @Override
    public List<String> knownBugs() {
        return inspector.knownLeaks();
    }

    /**
     * Returns the error for a failure that does not repeat with the same steps. The message names identity hash codes
     * as the likely cause. Random numbers, clocks and threads cannot be the cause, since pagetwin stops a design as
     * soon as it uses them.
     */
    @Override
    public RuntimeException exceptionForUnrepeatedFailure() {
        Set<String> linesWithIdentityHashes = loader.linesWithIdentityHashes;
        String suspects = linesWithIdentityHashes.isEmpty()
                ? ""
                : " at " + Phrases.first(SUSPECT_LINES_SHOWN, List.copyOf(linesWithIdentityHashes));
        return new Unsupported(type.getName() + ": the design is not deterministic: a failure does not repeat "
                + "with the same steps; look for identity hash codes" + suspects
                + ", the order of a hash table, or state that save and load miss");
    }

    /**
     * Refuses a design with infinitely many states, for which an exhaustive search would never end.
     *
     * @throws Unsupported if a field takes a new value after every swap-out
     */
    @Override
    public void checkFinite() {
        String field = inspector.findEndlessField();
        if (field != null) {
            throw new Unsupported(type.getName() + "." + field
                    + ": has a new value after every swap-out, so the states never end; "
                    + "explore with --depth, or leave the field out in save and load");
        }
    }

    /**
     * @throws BadInput if the design's constructor fails, or a hook does while the kernel boots
     * @throws RuntimeException if pagetwin's own code fails
     */
    @Override
    public Kernel boot(Bounds bounds) {
        return booter.boot(bounds, /* recorder= */ null);
    }

    /** Boots a kernel whose calls of the design go through a recorder, for the report of a failure. */
    Kernel bootWithRecorder(Bounds bounds, HookRecorder recorder) {
        return booter.boot(bounds, recorder);
    }
}
