package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.lines.ClassBytes;
import java.lang.reflect.Field;
import java.net.URL;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.LocalVariableNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;
import org.objectweb.asm.tree.VarInsnNode;

/** Names a field as the user's source does, also if the compiler or the JVM has made it for a captured variable. */
final class SourceNames {
    private static final String CAPTURED_BY_LAMBDA = "arg$";
    private static final String CAPTURED_BY_CLASS = "val$";

    /** The variables that a lambda captures, in their order. Empty if they are not known. */
    private static final ClassValue<List<String>> CAPTURED = new ClassValue<>() {
        @Override
        protected List<String> computeValue(Class<?> lambda) {
            return capturedBy(lambda);
        }
    };

    private SourceNames() {}

    static String of(Field field) {
        String name = field.getName();
        if (field.getDeclaringClass().isHidden() && name.startsWith(CAPTURED_BY_LAMBDA)) {
            List<String> variables = CAPTURED.get(field.getDeclaringClass());
            int position = positionOf(field);
            return variables.isEmpty() ? "(captured variable " + position + ")" : variables.get(position - 1);
        }
        if (field.isSynthetic() && name.startsWith(CAPTURED_BY_CLASS)) {
            return name.substring(CAPTURED_BY_CLASS.length());
        }
        return field.isSynthetic() && name.startsWith("this$") ? field.getType().getSimpleName() + ".this" : name;
    }

    /** From 1. */
    private static int positionOf(Field captured) {
        return Integer.parseInt(captured.getName().substring(CAPTURED_BY_LAMBDA.length()));
    }

    /** A lambda's class does not tell where it was made, so all places that make one of its shape must agree. */
    private static List<String> capturedBy(Class<?> lambda) {
        String host = lambda.getName().replaceFirst("\\$\\$Lambda.*", "").replace('.', '/');
        ClassLoader loader = lambda.getClassLoader();
        URL file = loader == null ? null : loader.getResource(host + ".class");
        if (file == null || lambda.getInterfaces().length == 0) {
            return List.of();
        }
        Type[] types = Stream.of(lambda.getDeclaredFields())
                .filter(field -> field.getName().startsWith(CAPTURED_BY_LAMBDA))
                .sorted(Comparator.comparingInt(SourceNames::positionOf))
                .map(field -> Type.getType(field.getType()))
                .toArray(Type[]::new);
        String shape = Type.getMethodDescriptor(Type.getType(lambda.getInterfaces()[0]), types);
        ClassNode code = new ClassNode();
        new ClassReader(ClassBytes.read(file)).accept(code, ClassReader.SKIP_FRAMES);
        Set<List<String>> candidates = new HashSet<>();
        for (MethodNode method : code.methods) {
            for (AbstractInsnNode instruction : method.instructions) {
                if (instruction instanceof InvokeDynamicInsnNode creation && creation.desc.equals(shape)) {
                    candidates.add(variablesLoadedFor(creation, types.length, method));
                }
            }
        }
        return candidates.size() == 1 ? candidates.iterator().next() : List.of();
    }

    private static List<String> variablesLoadedFor(AbstractInsnNode creation, int count, MethodNode method) {
        List<String> names = new ArrayList<>();
        AbstractInsnNode load = creation.getPrevious();
        while (load != null && names.size() < count) {
            if (load instanceof VarInsnNode variable) {
                List<String> known = namesOf(variable, method);
                if (known.isEmpty()) {
                    return List.of();
                }
                names.add(known.getFirst());
            } else if (load instanceof FieldInsnNode field) {
                names.add(field.name.replace(CAPTURED_BY_CLASS, ""));
                // The next load is that of the field's object.
                load = field.getPrevious();
            } else if (!isNullCheckOrLabel(load)) {
                return List.of();
            }
            load = load == null ? null : load.getPrevious();
        }
        return names.size() == count ? List.copyOf(names.reversed()) : List.of();
    }

    /** Empty if the class file has no names of variables. */
    private static List<String> namesOf(VarInsnNode load, MethodNode method) {
        int index = method.instructions.indexOf(load);
        List<LocalVariableNode> variables = method.localVariables == null ? List.of() : method.localVariables;
        return variables.stream()
                .filter(variable -> variable.index == load.var
                        && method.instructions.indexOf(variable.start) <= index
                        && index < method.instructions.indexOf(variable.end))
                .map(variable -> variable.name)
                .toList();
    }

    /** javac checks the receiver of a method reference for null. */
    private static boolean isNullCheckOrLabel(AbstractInsnNode instruction) {
        int opcode = instruction.getOpcode();
        return opcode < 0
                || opcode == Opcodes.DUP
                || opcode == Opcodes.POP
                || (instruction instanceof MethodInsnNode call && call.name.equals("requireNonNull"));
    }
}
