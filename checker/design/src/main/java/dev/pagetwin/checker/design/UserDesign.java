package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.guard.DesignOutput;
import dev.pagetwin.checker.design.inspect.Inspector;
import dev.pagetwin.checker.design.inspect.TestStatics;
import dev.pagetwin.checker.design.inspect.Wiring;
import dev.pagetwin.checker.design.lines.LeakCheckCode;
import dev.pagetwin.checker.design.lines.LineCoverage;
import dev.pagetwin.checker.design.lines.StaticReads;
import dev.pagetwin.checker.design.trace.HookRecorder;
import dev.pagetwin.checker.model.code.DesignOrigin;
import dev.pagetwin.checker.model.code.DesignProbe;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.DesignParameters;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.Symmetric;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.id.Cpu;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.MalformedURLException;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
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
 *   <li>A new {@link DesignLoader} loads the class. It rewrites the bytecode to detect hangs, check locks and measure
 *       line coverage. A class that a JUnit test has already loaded is therefore loaded a second time.
 *   <li>{@link DesignConstructors} finds the constructor for the parameters in the design's name.
 *   <li>The {@link Inspector} runs the design on some workloads, to learn in which fields it keeps saved tags. Later
 *       runs look for leaks in those fields.
 * </ol>
 *
 * <p>Each {@link #boot} then creates a new instance of the class, in a new kernel.
 */
public final class UserDesign implements Design {
    /** Matches the bytecode signature of {@code tryLock}, {@code tryReadLock} and {@code tryWriteLock}. */
    private static final String TRYLOCK_METHODS = "try(Read|Write)?Lock\\(.*";

    /**
     * Matches the bytecode signature of {@code int bbmLevel()}. A design calls that method of the kernel to learn how
     * strict the CPU is about break-before-make, the rule that a PTE must be invalidated before it is changed.
     */
    private static final String BBM_LEVEL_METHOD = "bbmLevel\\(\\)I";

    /** The constructor and the arguments with which each instance is created. */
    private final DesignConstructors.Call constructorCall;

    private final DesignLoader loader;
    /**
     * A JUnit test has its own copy of the design's class. If the test sets a static field in that copy, the reloaded
     * class does not see the new value. This object detects that mistake.
     */
    private final TestStatics testStatics;

    private final List<Path> classpath;
    private final @Nullable DesignSource source;
    private final Inspector inspector;
    /** Whether the design saves a page's tags when the page is unmapped, and not when it is written to swap. */
    private final boolean savesAtUnmap;
    /** Whether the design zeroes the tags of every page that is zeroed, even outside tagged VMAs. */
    private final boolean scrubs;
    /** Whether the design's code may call a trylock method. */
    private final boolean triesLocks;

    /** Whether the design's code asks for the CPU's break-before-make level, and so must be tested on every CPU. */
    private final boolean asksForBbmLevel;

    private final LineCoverage lineCoverage;

    /** An instance that no kernel uses. It only tells which hooks the design has, and how they are configured. */
    private final DesignHooks sample;

    private UserDesign(
            DesignConstructors.Call constructorCall,
            List<Path> classpath,
            @Nullable DesignSource source,
            DesignLoader loader,
            @Nullable ClassLoader testLoader,
            boolean learnsLeaks)
            throws DesignException {
        this.classpath = List.copyOf(classpath);
        this.source = source;
        this.constructorCall = constructorCall;
        this.sample = instantiate(constructorCall);
        this.loader = loader;
        this.savesAtUnmap = sample instanceof ArchHooks hooks && hooks.savesAtUnmap();
        this.scrubs = sample instanceof ArchHooks hooks && hooks.scrubs();
        this.triesLocks = loader.lineCoverage().mayCall(TRYLOCK_METHODS);
        this.asksForBbmLevel = loader.lineCoverage().mayCall(BBM_LEVEL_METHOD);
        this.inspector = new Inspector(
                () -> instantiateOrReject(constructorCall),
                /* loadedClasses= */ loader.loaded,
                learnsLeaks,
                triesLocks,
                leakCheckOf(sample.getClass(), loader));
        // Record the initial values of the static fields that the design reads. They are taken from a fresh loader, in
        // which none of the design's code has run yet.
        this.testStatics = testLoader == null
                ? TestStatics.NONE
                : TestStatics.of(
                        StaticReads.of(sample.getClass().getName(), loader::ownClassFile),
                        testLoader,
                        loader.fresh(),
                        loader.loaded);
        testStatics.check();
        this.lineCoverage = loader.lineCoverage();
        // The inspector has run the design without comparing it with the specification. The lines that have run so far
        // are thus not tested, and must not count as covered.
        lineCoverage.reset();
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
        return load(name, classpath, /* source= */ null, /* testLoader= */ null, /* learnsLeaks= */ true);
    }

    /**
     * Loads a design that was compiled from its source.
     *
     * @param parameters such as {@code (8,true)}, or empty
     * @throws DesignException as {@link #load(String, List)} does
     */
    public static UserDesign load(DesignSource source, String parameters) throws DesignException {
        return load(
                source.className() + parameters,
                source.classpath(),
                source,
                /* testLoader= */ null,
                /* learnsLeaks= */ true);
    }

    /**
     * Loads a design without the inspector's workloads, so that no hook is called yet. Leaks in its fields then go
     * unnoticed, so the result must not be used to decide PASS or FAIL. {@link Rehearsal} uses such a design, so that a
     * debugger's breakpoint in a hook stops in the counterexample and not in the workloads.
     *
     * @param testLoader the class loader of the JUnit test that has already loaded the design; null outside a test
     * @throws DesignException as {@link #load} does
     */
    public static UserDesign uninspected(String name, List<Path> classpath, @Nullable ClassLoader testLoader)
            throws DesignException {
        return load(name, classpath, /* source= */ null, testLoader, /* learnsLeaks= */ false);
    }

    /**
     * Reloads a class that a JUnit test has already loaded, without calling its hooks.
     *
     * @throws DesignException as {@link #of(Class, List)} does
     */
    public static UserDesign uninspected(Class<?> type, List<?> parameters) throws DesignException {
        return uninspected(
                type.getName() + DesignConstructors.format(type, parameters), classpathOf(type), loaderOf(type));
    }

    /**
     * Loads, checks and inspects the class. All public loading methods end here.
     *
     * @param testLoader the class loader of the JUnit test that has already loaded the design; null outside a test
     */
    private static UserDesign load(
            String name,
            List<Path> classpath,
            @Nullable DesignSource source,
            @Nullable ClassLoader testLoader,
            boolean learnsLeaks)
            throws DesignException {
        String className = DesignParameters.withoutParameters(name);
        // The loader stays open: the design may load more of its classes at any step.
        DesignLoader loader = new DesignLoader(
                className, urls(classpath), testLoader != null ? testLoader : loaderOf(UserDesign.class));
        // Instrument the design's classes for line coverage. This must happen before any of them is loaded.
        loader.lineCoverage().prepare(className, loader::ownClassFile);
        // Filter what the design prints to System.out and System.err.
        DesignOutput.intercept();
        Class<?> type;
        try {
            // The static initialiser is the user's code too, so start the detection of endless loops.
            HangDetector.resetBudget();
            type = Class.forName(className, /* initialize= */ true, loader);
        } catch (ClassNotFoundException e) {
            loader.closeJars();
            throw new DesignException("design " + name + ": " + MissingClass.explain(className, classpath));
        } catch (Error e) {
            throw explainLoadFailure(name, e);
        }
        boolean implementsHooks = Stream.of(ArchHooks.class, PageTableHooks.class, TagStorageHooks.class)
                .anyMatch(hookInterface -> hookInterface.isAssignableFrom(type));
        if (!implementsHooks) {
            throw new DesignException("design " + name + ": does not implement " + ArchHooks.class.getName()
                    + ", PageTableHooks or TagStorageHooks");
        }
        try {
            requireHooks(type);
            return new UserDesign(
                    DesignConstructors.bind(type, name), classpath, source, loader, testLoader, learnsLeaks);
        } catch (DesignException | BadInput e) {
            throw e;
        } catch (Throwable e) {
            throw explainLoadFailure(name, e);
        }
    }

    /**
     * Analyses the bytecode of {@code leakedTags}, the hook with which a design reports its own leaks. The analysis may
     * read the user's classes and all superclasses of the design, since the design may inherit the hook from one of
     * pagetwin's classes.
     */
    private static LeakCheckCode leakCheckOf(Class<?> design, DesignLoader loader) {
        Set<String> superclasses = new HashSet<>();
        for (Class<?> type = design; type != null; type = type.getSuperclass()) {
            superclasses.add(type.getName());
        }
        return LeakCheckCode.of(
                design.getName(),
                name -> superclasses.contains(name) ? loader.classFile(name) : loader.ownClassFile(name));
    }

    private static ClassLoader loaderOf(Class<?> type) {
        return Objects.requireNonNullElse(type.getClassLoader(), ClassLoader.getSystemClassLoader());
    }

    /**
     * Rejects a class that lacks a required hook. This happens if the class was compiled for an earlier version of
     * pagetwin.
     */
    private static void requireHooks(Class<?> type) throws DesignException {
        for (Method hook : type.getMethods()) {
            // A concrete class has an abstract method only if the method was added to an interface afterwards.
            if (Modifier.isAbstract(hook.getModifiers()) && !Modifier.isAbstract(type.getModifiers())) {
                throw new DesignException("design " + type.getName() + ": lacks the required hook " + hook.getName()
                        + "(); compile it with this version");
            }
        }
    }

    /** Whether the failure's stack trace has a frame in the user's code. */
    private static boolean isThrownInDesign(Throwable failure) {
        return ThrowSites.describeSiteInDesign(failure) != null;
    }

    /** Describes an error during loading as the user's mistake, or rethrows it if it is pagetwin's own. */
    private static DesignException explainLoadFailure(String name, Throwable e) {
        Throwable failure = CaughtExceptions.findRealFailure(e);
        if (!isThrownInDesign(failure) && !(failure instanceof LinkageError)) {
            // The design's code was not running, so the bug is pagetwin's.
            throw CaughtExceptions.rethrow(failure);
        }
        return new DesignException("design " + name + ": cannot be loaded: " + ThrowSites.describe(failure));
    }

    /**
     * Reloads a class that a JUnit test has already loaded, as {@link #load} would load it.
     *
     * @param parameters the arguments of its constructor
     * @throws DesignException if the class does not come from a file, implements no hooks, or cannot be instantiated
     *     with these parameters
     * @throws BadInput if the test has set a static field that the design reads
     */
    public static UserDesign of(Class<?> type, List<?> parameters) throws DesignException {
        String name = type.getName() + DesignConstructors.format(type, parameters);
        return load(name, classpathOf(type), /* source= */ null, loaderOf(type), /* learnsLeaks= */ true);
    }

    /** The jar or directory from which a class was loaded; an empty list if that is not known. */
    private static List<Path> classpathOf(Class<?> type) throws DesignException {
        CodeSource source = type.getProtectionDomain().getCodeSource();
        URL location = source == null ? null : source.getLocation();
        try {
            return location == null ? List.of() : List.of(Path.of(location.toURI()));
        } catch (URISyntaxException | FileSystemNotFoundException e) {
            throw new DesignException("design " + type.getName() + ": is at " + location + ", which is not a file");
        }
    }

    /**
     * Reloads a class without parameters.
     *
     * @throws DesignException as {@link #of(Class, List)} does
     */
    public static UserDesign of(Class<?> type) throws DesignException {
        return of(type, List.of());
    }

    /** The full name of the class with its parameters, as {@link #load} takes it. */
    public String fullName() {
        return className() + constructorCall.text();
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
        return sample.getClass();
    }

    private String className() {
        return type().getName();
    }

    /**
     * The class path with which another process can repeat this run. A JUnit test has many jars on its class path.
     * These jars are left out if the design has needed no class from any jar.
     */
    public List<Path> classpath() {
        Stream<Path> inherited = ClassPath.of(loader.getParent()).stream()
                .filter(entry -> loader.usesJars() || Files.isDirectory(entry));
        return Stream.concat(classpath.stream(), inherited).toList();
    }

    /** The lines of the design that have run since it was loaded. */
    public LineCoverage lineCoverage() {
        return lineCoverage;
    }

    /**
     * The names of the design's fields that still held unexplained objects after a run had freed all pages. These may
     * be leaks. If the runs are spread over a cluster, the coordinating process adds the names that its workers have
     * found to this set.
     */
    Set<String> fieldsWithLeftovers() {
        return inspector.fieldsWithLeftovers();
    }

    private static URL[] urls(List<Path> classpath) throws DesignException {
        List<URL> urls = new ArrayList<>();
        for (Path path : classpath) {
            if (!Files.isReadable(path)) {
                throw new DesignException("class path " + path + ": not a readable file or directory");
            }
            try {
                urls.add(path.toUri().toURL());
            } catch (MalformedURLException e) {
                throw new DesignException("class path " + path + ": " + e.getMessage());
            }
        }
        return urls.toArray(URL[]::new);
    }

    private static DesignHooks instantiate(DesignConstructors.Call constructorCall) throws DesignException {
        String name = constructorCall.constructor().getName() + constructorCall.text();
        try {
            HangDetector.resetBudget();
            return (DesignHooks) constructorCall
                    .constructor()
                    .newInstance(constructorCall.arguments().toArray());
        } catch (InvocationTargetException e) {
            throw new DesignException(
                    "design " + name + ": its constructor fails, " + ThrowSites.describe(CaughtExceptions.findRealFailure(e)));
        } catch (ReflectiveOperationException | LinkageError e) {
            throw new DesignException("design " + name + ": cannot be instantiated: " + e);
        }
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
        return sample.getClass().getSimpleName() + constructorCall.text();
    }

    /** Adjusts a profile, which is the kernel's swap configuration, to when this design saves and zeroes tags. */
    @Override
    public Profile profile(Profile profile) {
        if (!(sample instanceof ArchHooks)) {
            return profile;
        }
        SaveAt save = savesAtUnmap ? SaveAt.UNMAP : SaveAt.WRITEBACK;
        return profile.withTagHandling(save, scrubs);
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
        return sample.getClass().isAnnotationPresent(Symmetric.class);
    }

    /** Always true: a user's design cannot replace the core mm code. */
    @Override
    public boolean hasOnlyHooks() {
        return true;
    }

    /** Whether the design does nothing but store the tags of swapped-out pages. */
    @Override
    public boolean onlyStoresSwapTags() {
        return !(sample instanceof PageTableHooks || sample instanceof TagStorageHooks);
    }

    /** Why the design cannot be tested on a machine of this size and configuration; null if it can. */
    @Override
    public @Nullable String skipReason(Bounds bounds) {
        if (scrubs && !bounds.regions().isEmpty()) {
            return "scrubs() needs tag storage for every page";
        }
        // Tag storage is the memory that holds tags. It is dynamic if it may hold ordinary data while no tags need it.
        // Only the machine's regions allow that, and only if their tag storage is not ALWAYS reserved for tags.
        boolean dynamicStorage = !bounds.regions().isEmpty() && bounds.profile().claim() != Profile.Claim.ALWAYS;
        // A contpte block is a group of adjacent PTEs that share a TLB entry. cont() is its number of PTEs.
        boolean hasContpteBlocks = bounds.cont() > 1;
        boolean runsPageTableHooks = sample instanceof PageTableHooks && hasContpteBlocks;
        boolean runsTagStorageHooks = sample instanceof TagStorageHooks && dynamicStorage;
        if (sample instanceof ArchHooks || runsPageTableHooks || runsTagStorageHooks) {
            return null;
        }
        return sample instanceof PageTableHooks
                ? "the design needs a machine with contpte blocks"
                : "the design needs a machine with dynamic tag storage";
    }

    @Override
    public boolean managesTagStorage() {
        return sample instanceof TagStorageHooks;
    }

    /**
     * The CPU models to test. Only page table hooks depend on the CPU. If the design never asks for the
     * break-before-make level, the strictest CPUs suffice, since the other CPUs only allow more.
     */
    @Override
    public List<Cpu> cpus() {
        if (!(sample instanceof PageTableHooks)) {
            return Design.super.cpus();
        }
        return asksForBbmLevel ? Cpu.ALL : Cpu.STRICTEST;
    }

    @Override
    public boolean triesLocks() {
        return triesLocks;
    }

    /** The names of the design's {@code @Sometimes} methods: conditions that its author expects a run to reach. */
    @Override
    public List<String> conditionsToReach() {
        return inspector.sometimes();
    }

    @Override
    public List<String> notes() {
        return inspector.notes();
    }

    /** The caveats that a PASS lists as "not tested". */
    @Override
    public List<String> notTestedRemarks() {
        return inspector.reservations();
    }

    /** The parts of the design that were not tested, and that turn a PASS into INCONCLUSIVE. */
    @Override
    public List<String> untestedParts() {
        List<String> untested = new ArrayList<>(inspector.untested());
        if (scrubs && managesTagStorage()) {
            untested.add("the hooks for tag storage never run, since scrubs() needs tag storage for every page");
        }
        return untested;
    }

    /** Advice on how to get the {@link #untestedParts} parts tested. */
    @Override
    public List<String> adviceForUntestedParts() {
        return inspector.remedy();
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
        Set<String> linesWithIdentityHashes = loader.identityHashes;
        String suspects = linesWithIdentityHashes.isEmpty()
                ? ""
                : " at " + Phrases.first(3, List.copyOf(linesWithIdentityHashes));
        return new Unsupported(className() + ": the design is not deterministic: a failure does not repeat "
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
            throw new Unsupported(className() + "." + field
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
        return boot(bounds, /* recorder= */ null);
    }

    /**
     * Boots a kernel whose calls of the design go through the recorder, if there is one.
     *
     * @throws BadInput if the design's constructor fails, or a hook does while the kernel boots
     * @throws RuntimeException if pagetwin's own code fails
     */
    Kernel boot(Bounds bounds, @Nullable HookRecorder recorder) {
        // Check again, since a JUnit test may have set a static field after the design was loaded.
        testStatics.check();
        DesignHooks design = instantiateOrReject(constructorCall);
        try {
            HangDetector.resetBudget(Reference.geometry(bounds));
            return bootInstance(bounds, design, recorder);
        } catch (Throwable e) {
            Throwable failure = CaughtExceptions.findRealFailure(e);
            if (!isThrownInDesign(failure)) {
                throw CaughtExceptions.rethrow(failure);
            }
            BadInput bad = new BadInput("design " + name() + ": does not boot, " + ThrowSites.describe(failure));
            bad.initCause(failure);
            throw bad;
        }
    }

    private Kernel bootInstance(Bounds bounds, DesignHooks design, @Nullable HookRecorder recorder) {
        // Collect the services: the kernel's objects to which the design may keep references. When the design's state
        // is copied, the services must be left out.
        List<Object> services = new ArrayList<>();
        DesignHooks calledHooks = recorder == null ? design : recorder.wrap(design, services::add);
        // Paths is the table of the kernel's code paths. Replace the paths that must call the design's hooks.
        Paths paths = Wiring.paths(calledHooks, design.getClass(), services::add);
        // A design without ArchHooks gets the reference's hooks for saving and restoring tags.
        ArchHooks archHooks = calledHooks instanceof ArchHooks hooks ? hooks : Reference.hooks(bounds.profile());
        // Every page frame starts with non-zero tags, to expose a design that relies on zero tags in a new frame.
        Kernel kernel = Reference.bootWithStaleTags(bounds, archHooks, paths);
        services.add(kernel.tagAccess());
        services.add(kernel.geometry());
        inspector.attach(kernel, design, services);
        return kernel;
    }

    /** Creates a further instance, for callers that cannot throw a checked exception. */
    private static DesignHooks instantiateOrReject(DesignConstructors.Call constructorCall) {
        try {
            return instantiate(constructorCall);
        } catch (DesignException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }
}
