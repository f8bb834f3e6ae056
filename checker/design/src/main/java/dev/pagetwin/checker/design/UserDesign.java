package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.inspect.FieldValues;
import dev.pagetwin.checker.design.inspect.Inspector;
import dev.pagetwin.checker.design.lines.LineCoverage;
import dev.pagetwin.checker.design.trace.HookRecorder;
import dev.pagetwin.checker.model.code.DesignOrigin;
import dev.pagetwin.checker.model.code.DesignProbe;
import dev.pagetwin.checker.model.code.DesignScope;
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
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A design (an implementation under test) that a user has written as a Java class. The class supplies only
 * <em>hooks</em>, which are methods that the modelled kernel calls. The rest of that kernel is pagetwin's own
 * implementation. The class implements one or more of these interfaces:
 *
 * <ul>
 *   <li>{@link ArchHooks} saves and restores arm64's memory tags when pages are swapped.
 *   <li>{@link PageTableHooks} changes page tables.
 *   <li>{@link TagStorageHooks} manages tag storage, which is the memory that holds the tags.
 * </ul>
 *
 * <p>The static methods load a design through {@link UserDesignLoader}. Each {@link #boot} then creates a new instance
 * of the class, in a new kernel. The remaining methods answer the checker's questions about the design.
 */
public final class UserDesign implements Design {
    /** How many source lines {@link #exceptionForUnrepeatedFailure} names. */
    private static final int SUSPECT_LINES_SHOWN = 3;

    private final DesignRequest request;
    private final List<Path> classpath;
    private final @Nullable DesignSource source;
    private final DesignClassLoader loader;
    private final Class<? extends DesignHooks> type;

    /** The constructor's arguments as text, such as {@code (8,true)}; empty if there are none. */
    private final String argumentText;

    /** Which hooks the design has, and how they are configured. */
    private final DesignTraits traits;
    /** Looks for leaks in the design's fields, and knows the design's own properties. */
    private final Inspector inspector;

    private final UserDesignBooter booter;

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
     * Loads a design.
     *
     * @param name the full name of the class, and its parameters if it has any: {@code example.Pool(8,true)}
     * @param classpath where to look besides pagetwin itself: jar files and directories
     * @throws DesignException if there is no such class, or it is not a design
     * @throws Unsupported if the design has static state, or is not deterministic
     * @throws BadInput if the design declares a correctness property of its own, and the declaration is malformed
     */
    public static UserDesign load(String name, List<Path> classpath) throws DesignException {
        DesignRequest request = new DesignRequest(name, classpath, /* source= */ null, /* testLoader= */ null);
        return UserDesignLoader.load(request);
    }

    /**
     * Loads a design that was compiled from its source.
     *
     * @param parameters such as {@code (8,true)}, or empty
     * @throws DesignException as {@link #load(String, List)} does
     */
    public static UserDesign load(DesignSource source, String parameters) throws DesignException {
        return UserDesignLoader.load(DesignRequest.forSource(source, parameters));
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
        return UserDesignLoader.load(DesignRequest.forLoadedClass(type, parameters));
    }

    /**
     * Reloads a class that a JUnit test has already loaded, and whose constructor takes no arguments.
     *
     * @throws DesignException as {@link #of(Class, List)} does
     */
    public static UserDesign of(Class<?> type) throws DesignException {
        return of(type, List.of());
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
     * The class path with which another process can repeat this run. It includes the entries of the parent loader,
     * which in a JUnit test has many jars. The parent's jars are included only if the design has used a class from a
     * jar.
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

    /** Says what the runs have left untested in the user's class. */
    @Override
    public DesignScope scope() {
        return new UserScope(
                traits, inspector, () -> new UserDesign(request, loader, type, traits, booter.failingOnLeftovers()));
    }

    @Override
    public String name() {
        return booter.designName();
    }

    /** Returns the kernel's configuration (its profile), changed to match how this design saves and zeroes tags. */
    @Override
    public Profile adaptProfile(Profile profile) {
        return traits.adjustProfile(profile);
    }

    /**
     * Whether the design's only state is one set of saved tags per swap slot. Always false, since pagetwin cannot know
     * how a user's design stores its tags.
     */
    @Override
    public boolean addsOnlyTagsPerSlot() {
        return false;
    }

    /** Whether the author declares that renumbering processes, pages or swap slots does not change the behaviour. */
    @Override
    public boolean declaresSymmetry() {
        return type.isAnnotationPresent(Symmetric.class);
    }

    /** Always true: a user's design cannot replace the core mm code. */
    @Override
    public boolean hasOnlyArchHooks() {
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
     * The CPU models to test. They differ in their break-before-make level, which says when a PTE must be invalidated
     * before it is changed, and in whether hardware sets the dirty state. That matters only to page table hooks. If a
     * design never asks for the level, testing it at the strictest level suffices.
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

    /**
     * Returns the error for a failure that does not repeat with the same steps. The message names identity hash codes
     * as the likely cause. It leaves out random numbers, clocks and threads, since pagetwin stops a design at the
     * usual calls for these.
     */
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
     * Boots a kernel with a new instance of the design, on a machine of the given size and configuration.
     *
     * @throws BadInput if the design's constructor fails, or if a hook fails while the kernel boots
     * @throws RuntimeException if pagetwin's own code fails
     */
    @Override
    public Kernel boot(Bounds bounds) {
        return booter.boot(bounds, /* recorder= */ null);
    }

    /** Like {@link #boot}, but records each call of a hook, so that the report of a failure can list the calls. */
    Kernel bootWithRecorder(Bounds bounds, HookRecorder recorder) {
        return booter.boot(bounds, recorder);
    }
}
