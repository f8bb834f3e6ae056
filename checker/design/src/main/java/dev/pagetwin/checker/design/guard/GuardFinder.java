package dev.pagetwin.checker.design.guard;

import java.io.IOException;
import java.io.InputStream;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.Handle;

/**
 * Outside the {@code java} packages, reads supertypes from class files: a class cannot be loaded while it is rewritten.
 */
record GuardFinder(ClassLoader loader) {
    OptionalInt find(Handle method) {
        for (int i = 0; i < CallGuards.ALL.size(); i++) {
            CallGuard guard = CallGuards.ALL.get(i);
            if (guard.matches(method.getName(), method.getDesc()) && isSubtype(method.getOwner(), guard.type())) {
                return OptionalInt.of(i);
            }
        }
        return OptionalInt.empty();
    }

    private boolean isSubtype(String name, Class<?> type) {
        try {
            if (name.startsWith("java/")) {
                return type.isAssignableFrom(Class.forName(name.replace('/', '.'), /* initialize= */ false, loader));
            }
            try (InputStream in = loader.getResourceAsStream(name + ".class")) {
                if (in == null) {
                    return type == Object.class;
                }
                ClassReader file = new ClassReader(in);
                return isSubtype(file.getSuperName(), type)
                        || Stream.of(file.getInterfaces()).anyMatch(parent -> isSubtype(parent, type));
            }
        } catch (ClassNotFoundException | IOException e) {
            // The JVM reports the missing class if the call is ever made.
            return false;
        }
    }
}
