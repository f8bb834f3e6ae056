package dev.pagetwin.checker.bench.mutation;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** Reloads pagetwin with one class mutated, so that static initialisers also see the mutation. */
final class MutantLoader extends ClassLoader {
    private static final String OWN = "dev.pagetwin.";

    private final String changed;
    private final byte[] code;

    /** @param changed the name of the mutated class; empty for none */
    MutantLoader(String changed, byte[] code) {
        this.changed = changed;
        this.code = code;
    }

    /**
     * @throws ClassNotFoundException if the class is not on the class path
     * @throws UncheckedIOException if its class file cannot be read
     */
    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith(OWN)) {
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
            byte[] bytes = name.equals(changed) ? code : in.readAllBytes();
            return defineClass(name, bytes, 0, bytes.length, getClass().getProtectionDomain());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
