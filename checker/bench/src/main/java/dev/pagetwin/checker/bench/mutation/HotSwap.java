package dev.pagetwin.checker.bench.mutation;

import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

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
                definitions.add(new ClassDefinition(loaded, type.getValue()));
            }
            jvm.redefineClasses(definitions.toArray(ClassDefinition[]::new));
        } catch (ClassNotFoundException | UnmodifiableClassException e) {
            throw new IllegalStateException(e);
        }
    }
}
