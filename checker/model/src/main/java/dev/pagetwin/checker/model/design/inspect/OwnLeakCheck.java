package dev.pagetwin.checker.model.design.inspect;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.function.Consumer;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.MethodNode;
import org.objectweb.asm.tree.VarInsnNode;

/** A design's {@code leakedTags}, which judges the fields that {@link LeakRule} cannot. */
final class OwnLeakCheck {
    /** The local variable that holds the first parameter of an instance method. */
    private static final int FIRST_PARAMETER = 1;

    private OwnLeakCheck() {}

    /** Whether the design has a {@code leakedTags} that can know the field, and can report something. */
    static boolean covers(Class<?> design, Field field) {
        try {
            Method method = design.getMethod("leakedTags", Consumer.class);
            return field.getDeclaringClass().isAssignableFrom(method.getDeclaringClass()) && usesParameter(method);
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
    }

    private static boolean usesParameter(Method method) {
        Class<?> owner = method.getDeclaringClass();
        ClassNode code = new ClassNode();
        try (InputStream file = owner.getResourceAsStream("/" + Type.getInternalName(owner) + ".class")) {
            if (file == null) {
                throw new IllegalStateException(owner + " has no class file");
            }
            new ClassReader(file).accept(code, ClassReader.SKIP_DEBUG);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        for (MethodNode candidate : code.methods) {
            if (candidate.name.equals(method.getName()) && candidate.desc.equals(Type.getMethodDescriptor(method))) {
                for (AbstractInsnNode instruction : candidate.instructions) {
                    if (instruction instanceof VarInsnNode load
                            && load.getOpcode() == Opcodes.ALOAD
                            && load.var == FIRST_PARAMETER) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    /** The lines that tell the author how to judge these fields. */
    static List<String> template(Class<?> design, String fields) {
        return """
                Here a leak looks like memory that is kept for reuse.
                Add this to %1$s, and fill in the counts:

                    @Override
                    public void leakedTags(java.util.function.Consumer<String> report) {
                        int taken = ...;  // entries of %2$s that cannot be reused now
                        int needed = ...; // entries that pages need: ask env().slotFree(slot) or env().pte(mm, va)
                        if (taken > needed) report.accept((taken - needed) + " entries of %2$s");
                    }
                """.formatted(design.getSimpleName(), fields).lines().toList();
    }
}
