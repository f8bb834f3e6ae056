package dev.pagetwin.checker.bench.mutation;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Reloads the implementation and its users, so that static initialisers see the mutation and no state survives a mutant.
 * jqwik is among the users, since it keeps our hook in a static field.
 */
final class MutantLoader extends ClassLoader {
    private static final List<String> RELOADED = List.of("dev.pagetwin.impl.", "dev.pagetwin.checker.", "net.jqwik.");

    private final Path replacements;

    /** @param replacements a directory with the changed classes, each in a file with its binary name */
    MutantLoader(Path replacements) {
        this.replacements = replacements;
    }

    /**
     * @throws ClassNotFoundException if the class is not on the class path
     * @throws UncheckedIOException if its class file cannot be read
     */
    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (RELOADED.stream().noneMatch(name::startsWith) || name.equals(MutantWorker.class.getName())) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? defined(name) : loaded;
        }
    }

    private Class<?> defined(String name) throws ClassNotFoundException {
        try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (in == null) {
                throw new ClassNotFoundException(name);
            }
            Path replacement = replacements.resolve(name);
            byte[] bytes = Files.exists(replacement) ? Files.readAllBytes(replacement) : in.readAllBytes();
            // The checker finds its bundled counterexamples through the code source of a class.
            Class<?> original = getParent().loadClass(name);
            return defineClass(name, bytes, 0, bytes.length, original.getProtectionDomain());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
