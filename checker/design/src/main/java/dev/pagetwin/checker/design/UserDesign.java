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

    Set<String> fieldsWithLeftovers() {
        return inspector.fieldsWithLeftovers();
    }

    @Override
    public DesignOrigin origin() {
        return new UserOrigin(this);
    }

    @Override
    public DesignProbe probe() {
        return new UserProbe(this);
    }

    @Override
    public DesignScope scope() {
        return new UserScope(
                traits, inspector, () -> new UserDesign(request, loader, type, traits, booter.failingOnLeftovers()));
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

    Kernel bootWithRecorder(Bounds bounds, HookRecorder recorder) {
        return booter.boot(bounds, recorder);
    }
}
