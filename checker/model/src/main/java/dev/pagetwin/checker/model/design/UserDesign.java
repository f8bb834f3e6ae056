package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.path.Paths;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.SaveAt;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.net.MalformedURLException;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.List;

/** A user-supplied {@link ArchHooks} class, run with the reference's core mm code. */
public final class UserDesign implements Design {
    private final Constructor<? extends ArchHooks> constructor;
    private final List<Path> classpath;
    private final SaveAt save;
    private final boolean scrub;

    private UserDesign(Constructor<? extends ArchHooks> constructor, ArchHooks hooks, List<Path> classpath) {
        this.classpath = List.copyOf(classpath);
        this.constructor = constructor;
        this.save = hooks.savesAtUnmap() ? SaveAt.UNMAP : SaveAt.WRITEBACK;
        this.scrub = hooks.scrubs();
    }

    /**
     * Loads a design.
     *
     * @param name the full name of the class
     * @param classpath where to look besides pagetwin itself: jar files and directories
     * @throws DesignException if there is no such class, or it is not a design
     */
    public static UserDesign load(String name, List<Path> classpath) throws DesignException {
        // The loader stays open: the design may load more of its classes at any step.
        ClassLoader loader = new DesignLoader(urls(classpath));
        Class<?> type;
        try {
            type = Class.forName(name, true, loader);
        } catch (ClassNotFoundException e) {
            throw new DesignException("design " + name + ": no such class on the class path " + classpath
                    + (classpath.isEmpty() ? "; see --classpath" : ""));
        } catch (LinkageError e) {
            throw new DesignException("design " + name + ": cannot be loaded: " + e);
        }
        if (!ArchHooks.class.isAssignableFrom(type)) {
            throw new DesignException("design " + name + ": does not implement " + ArchHooks.class.getName());
        }
        try {
            Constructor<? extends ArchHooks> made =
                    type.asSubclass(ArchHooks.class).getConstructor();
            return new UserDesign(made, make(made), classpath);
        } catch (NoSuchMethodException e) {
            throw new DesignException("design " + name + ": has no public constructor without arguments");
        }
    }

    /** Reloads the class from its code source, instrumented for hang detection. */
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

    private static ArchHooks make(Constructor<? extends ArchHooks> constructor) throws DesignException {
        String name = constructor.getDeclaringClass().getName();
        try {
            return constructor.newInstance();
        } catch (InvocationTargetException e) {
            throw new DesignException("design " + name + ": its constructor threw " + e.getCause());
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
        return new Profile(save, profile.slotCache(), profile.device(), scrub, profile.claim());
    }

    /** The design's internal state is unknown. */
    @Override
    public boolean savesTagsBySlot() {
        return false;
    }

    @Override
    public boolean isStore() {
        return true;
    }

    @Override
    public Kernel boot(Bounds bounds) {
        try {
            return Reference.boot(bounds, make(constructor), Paths.REFERENCE);
        } catch (DesignException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }
}
