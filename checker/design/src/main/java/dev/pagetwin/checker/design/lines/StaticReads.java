package dev.pagetwin.checker.design.lines;

import java.net.URL;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;

/** The static fields that a design may read, found in its bytecode, so also in code that has not run yet. */
public record StaticReads(List<Read> reads, Set<String> ownClasses, Set<String> calledClasses) {
    /**
     * {@code className} declares or inherits the field. {@code asCache} says that the read is for a
     * {@code computeIfAbsent}.
     */
    public record Read(String className, String field, boolean asCache) {}

    public static StaticReads search(String className, Function<String, @Nullable URL> classpath) {
        StaticReads found = new StaticReads(new ArrayList<>(), new TreeSet<>(), new TreeSet<>());
        ReachableCode code = ReachableCode.read(className.replace('.', '/'), classpath);
        for (DesignMethod method : code.methods()) {
            found.ownClasses.add(fullName(method.owner().name));
            for (DesignMethod.Callee callee : method.allCallees()) {
                String owner = fullName(callee.owner());
                if (classpath.apply(owner) != null) {
                    found.ownClasses.add(owner);
                } else {
                    found.calledClasses.add(owner);
                }
            }
            for (AbstractInsnNode instruction : method.instructions()) {
                if (instruction instanceof FieldInsnNode field && field.getOpcode() == Opcodes.GETSTATIC) {
                    found.reads.add(new Read(fullName(field.owner), field.name, isCacheLookup(field)));
                }
            }
        }
        return found;
    }

    /**
     * Recognises {@code CACHE.computeIfAbsent(key, k -> ...)}. Only simple arguments are skipped, since after any other
     * instruction the call might be on another map.
     */
    private static boolean isCacheLookup(FieldInsnNode read) {
        AbstractInsnNode next = read.getNext();
        while (next != null && isSimpleArgument(next)) {
            next = next.getNext();
        }
        return next instanceof MethodInsnNode call && call.name.equals("computeIfAbsent");
    }

    private static boolean isSimpleArgument(AbstractInsnNode instruction) {
        // The opcodes up to ALOAD push constants and local variables. A label has the opcode -1.
        boolean isLabelConstantOrLocal = instruction.getOpcode() <= Opcodes.ALOAD;
        boolean createsLambda = instruction.getOpcode() == Opcodes.INVOKEDYNAMIC;
        boolean boxesValue = instruction instanceof MethodInsnNode call && call.name.equals("valueOf");
        return isLabelConstantOrLocal || createsLambda || boxesValue;
    }

    private static String fullName(String internalName) {
        return internalName.replace('/', '.');
    }
}
