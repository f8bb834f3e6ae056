package dev.pagetwin.checker.bench.mutation;

import java.io.IOException;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;

/** The Java agent that replaces the code of loaded classes. */
public final class HotSwap {
    private static Instrumentation jvm;

    private HotSwap() {}

    public static void premain(String options, Instrumentation instrumentation) {
        jvm = instrumentation;
    }

    static void redefine(Map<String, byte[]> classes) {
        try {
            List<ClassDefinition> definitions = new ArrayList<>();
            for (Map.Entry<String, byte[]> type : classes.entrySet()) {
                Class<?> loaded = Class.forName(type.getKey(), /* initialize= */ false, HotSwap.class.getClassLoader());
                definitions.add(new ClassDefinition(loaded, withOriginalConstantPool(type.getKey(), type.getValue())));
            }
            jvm.redefineClasses(definitions.toArray(ClassDefinition[]::new));
        } catch (IOException | ClassNotFoundException | UnmodifiableClassException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Makes the new class differ from the loaded one in its code alone. */
    private static byte[] withOriginalConstantPool(String className, byte[] bytes) throws IOException {
        ClassWriter writer = new ClassWriter(new ClassReader(className), 0);
        new ClassReader(bytes).accept(writer, 0);
        return writer.toByteArray();
    }
}
