package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.design.inspect.Inspector;
import dev.pagetwin.checker.model.design.inspect.Wiring;
import dev.pagetwin.checker.model.design.lines.LineCoverage;
import dev.pagetwin.checker.model.design.trace.HookRecorder;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.DesignOutput;
import dev.pagetwin.checker.model.twin.HangDetector;
import dev.pagetwin.checker.model.twin.Thrown;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.path.Paths;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.id.Cpu;
import java.lang.reflect.Constructor;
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
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A user-supplied {@link DesignHooks} class, run with the reference's core mm code. */
public final class UserDesign implements Design {
    private final Constructor<? extends DesignHooks> constructor;
    private final List<Path> classpath;
    private final Inspector inspector;
    private final Set<String> identityHashes;
    private final boolean savesAtUnmap;
    private final boolean scrubs;
    private final LineCoverage lineCoverage;

    /** An instance that never runs. It says which hooks the design has, and how they are configured. */
    private final DesignHooks sample;

    private UserDesign(Constructor<? extends DesignHooks> constructor, List<Path> classpath, DesignLoader loader)
            throws DesignException {
        this.classpath = List.copyOf(classpath);
        this.constructor = constructor;
        this.sample = make(constructor);
        this.identityHashes = loader.identityHashes;
        this.savesAtUnmap = sample instanceof ArchHooks hooks && hooks.savesAtUnmap();
        this.scrubs = sample instanceof ArchHooks hooks && hooks.scrubs();
        this.inspector = new Inspector(() -> makeAgain(constructor), loader.loaded);
        this.lineCoverage = loader.lineCoverage();
        // The inspector's workloads check no tags, so what they ran is not tested.
        lineCoverage.reset();
    }

    /**
     * Loads a design.
     *
     * @param name the full name of the class
     * @param classpath where to look besides pagetwin itself: jar files and directories
     * @throws DesignException if there is no such class, or it is not a design
     * @throws Unsupported if the design has static state, or is not deterministic
     * @throws BadInput if one of its properties is malformed
     */
    public static UserDesign load(String name, List<Path> classpath) throws DesignException {
        // The loader stays open: the design may load more of its classes at any step.
        DesignLoader loader = new DesignLoader(urls(classpath));
        loader.countLinesOf(name);
        DesignOutput.intercept();
        Class<?> type;
        try {
            HangDetector.begin();
            type = Class.forName(name, true, loader);
        } catch (ClassNotFoundException e) {
            throw new DesignException("design " + name + ": no such class on the class path " + classpath
                    + (classpath.isEmpty() ? "; see --classpath" : ""));
        } catch (Error e) {
            throw unloadable(name, e);
        }
        if (Stream.of(ArchHooks.class, PageTableHooks.class, TagStorageHooks.class)
                .noneMatch(kind -> kind.isAssignableFrom(type))) {
            throw new DesignException("design " + name + ": does not implement " + ArchHooks.class.getName()
                    + ", PageTableHooks or TagStorageHooks");
        }
        try {
            requireHooks(type);
            Constructor<? extends DesignHooks> constructor =
                    type.asSubclass(DesignHooks.class).getConstructor();
            return new UserDesign(constructor, classpath, loader);
        } catch (NoSuchMethodException e) {
            throw new DesignException("design " + name + ": has no public constructor without arguments");
        } catch (DesignException | BadInput e) {
            throw e;
        } catch (Throwable e) {
            throw unloadable(name, e);
        }
    }

    /** A class that was compiled for an earlier version may lack a hook. */
    private static void requireHooks(Class<?> type) throws DesignException {
        for (Method hook : type.getMethods()) {
            if (Modifier.isAbstract(hook.getModifiers()) && !Modifier.isAbstract(type.getModifiers())) {
                throw new DesignException("design " + type.getName() + ": found no " + hook.getName()
                        + "(), expected every required hook; compile it with this version");
            }
        }
    }

    private static DesignException unloadable(String name, Throwable e) {
        Throwable failure = Thrown.caught(e);
        if (Thrown.place(failure) == null && !(failure instanceof LinkageError)) {
            // The design's code was not running, so the bug is pagetwin's.
            throw Thrown.rethrow(failure);
        }
        return new DesignException("design " + name + ": cannot be loaded: " + Thrown.describe(failure));
    }

    /**
     * Reloads the class from its code source, instrumented for hang detection.
     *
     * @throws DesignException if the class does not come from a file, implements no hooks, or cannot be instantiated
     *     without arguments
     */
    public static UserDesign of(Class<?> type) throws DesignException {
        CodeSource source = type.getProtectionDomain().getCodeSource();
        URL place = source == null ? null : source.getLocation();
        try {
            return load(type.getName(), place == null ? List.of() : List.of(Path.of(place.toURI())));
        } catch (URISyntaxException | FileSystemNotFoundException e) {
            throw new DesignException("design " + type.getName() + ": found it at " + place + ", expected a file");
        }
    }

    /** The full name of the class, as {@link #load} takes it. */
    public String className() {
        return constructor.getDeclaringClass().getName();
    }

    /** Where the class was loaded from. */
    public List<Path> classpath() {
        return classpath;
    }

    /** The lines of the design that have run since it was loaded. */
    public LineCoverage lineCoverage() {
        return lineCoverage;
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

    private static DesignHooks make(Constructor<? extends DesignHooks> constructor) throws DesignException {
        String name = constructor.getDeclaringClass().getName();
        try {
            HangDetector.begin();
            return constructor.newInstance();
        } catch (InvocationTargetException e) {
            throw new DesignException(
                    "design " + name + ": its constructor fails, " + Thrown.describe(Thrown.caught(e)));
        } catch (ReflectiveOperationException | LinkageError e) {
            throw new DesignException("design " + name + ": cannot be instantiated: " + e);
        }
    }

    @Override
    public String name() {
        return constructor.getDeclaringClass().getSimpleName();
    }

    /** Adjusts the swap configuration to when this design saves and zeroes tags. */
    @Override
    public Profile profile(Profile profile) {
        if (!(sample instanceof ArchHooks)) {
            return profile;
        }
        SaveAt save = savesAtUnmap ? SaveAt.UNMAP : SaveAt.WRITEBACK;
        return profile.withTagHandling(save, scrubs);
    }

    /** The design's internal state is unknown. */
    @Override
    public boolean savesTagsBySlot() {
        return false;
    }

    @Override
    public boolean hasOnlyHooks() {
        return true;
    }

    @Override
    public boolean isStore() {
        return !(sample instanceof PageTableHooks || sample instanceof TagStorageHooks);
    }

    @Override
    public @Nullable String skipReason(Bounds bounds) {
        if (scrubs && !bounds.regions().isEmpty()) {
            return "scrubs() needs tag storage for every page";
        }
        boolean dynamicStorage = !bounds.regions().isEmpty() && bounds.profile().claim() != Profile.Claim.ALWAYS;
        if (sample instanceof ArchHooks
                || sample instanceof PageTableHooks && bounds.cont() > 1
                || sample instanceof TagStorageHooks && dynamicStorage) {
            return null;
        }
        return sample instanceof PageTableHooks ? "there are no contpte blocks" : "tag storage is not dynamic";
    }

    @Override
    public boolean managesTagStorage() {
        return sample instanceof TagStorageHooks;
    }

    @Override
    public List<Cpu> cpus() {
        if (!(sample instanceof PageTableHooks)) {
            return Design.super.cpus();
        }
        return lineCoverage.mayCall("bbmLevel()I") ? Cpu.ALL : Cpu.STRICTEST;
    }

    @Override
    public List<String> sometimes() {
        return inspector.sometimes();
    }

    @Override
    public List<String> notes() {
        return inspector.notes();
    }

    @Override
    public List<String> untested() {
        return inspector.workloadFailures();
    }

    /** Random numbers, clocks and threads are refused where they are used, so identity hash codes are the likely cause. */
    @Override
    public RuntimeException notRepeated() {
        String suspects = identityHashes.isEmpty() ? "" : " at " + Phrases.first(3, List.copyOf(identityHashes));
        return new Unsupported(className() + ": the design is not deterministic: found a failure that does not repeat, "
                + "expected the same result from the same steps; look for identity hash codes" + suspects
                + ", the order of a hash table, or state that save and load miss");
    }

    /** @throws Unsupported if a field takes a new value after every swap-out */
    @Override
    public void checkFinite() {
        String field = inspector.endlessField();
        if (field != null) {
            throw new Unsupported(className() + "." + field
                    + ": found a new value after every swap-out, expected finitely many states; "
                    + "explore with --depth, or leave the field out in save and load");
        }
    }

    /**
     * @throws BadInput if the design's constructor fails, or a hook does while the kernel boots
     * @throws RuntimeException if pagetwin's own code fails
     */
    @Override
    public Kernel boot(Bounds bounds) {
        return boot(bounds, null);
    }

    /**
     * Boots a kernel whose calls of the design go through the recorder, if there is one.
     *
     * @throws BadInput if the design's constructor fails, or a hook does while the kernel boots
     * @throws RuntimeException if pagetwin's own code fails
     */
    public Kernel boot(Bounds bounds, @Nullable HookRecorder recorder) {
        DesignHooks design = makeAgain(constructor);
        try {
            HangDetector.begin(Reference.geometry(bounds));
            return boot(bounds, design, recorder);
        } catch (Throwable e) {
            Throwable failure = Thrown.caught(e);
            if (Thrown.place(failure) == null) {
                throw Thrown.rethrow(failure);
            }
            BadInput bad = new BadInput("design " + name() + ": does not boot, " + Thrown.describe(failure));
            bad.initCause(failure);
            throw bad;
        }
    }

    private Kernel boot(Bounds bounds, DesignHooks design, @Nullable HookRecorder recorder) {
        List<Object> services = new ArrayList<>();
        DesignHooks called = recorder == null ? design : recorder.wrap(design, services::add);
        Paths paths = Wiring.paths(called, design.getClass(), services::add);
        Kernel kernel = Reference.boot(
                bounds, called instanceof ArchHooks hooks ? hooks : Reference.hooks(bounds.profile()), paths);
        services.add(kernel.tagAccess());
        services.add(kernel.geometry());
        inspector.attach(kernel, design, services);
        return kernel;
    }

    private static DesignHooks makeAgain(Constructor<? extends DesignHooks> constructor) {
        try {
            return make(constructor);
        } catch (DesignException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }
}
