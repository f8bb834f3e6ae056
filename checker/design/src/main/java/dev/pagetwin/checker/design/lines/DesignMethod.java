package dev.pagetwin.checker.design.lines;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.LineNumberNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;
import org.objectweb.asm.tree.TypeInsnNode;

/** A method in one of the user's class files. */
record DesignMethod(ClassNode owner, MethodNode code) {
    static final String STATIC_INITIALISER = "<clinit>()V";

    /**
     * A method that an instruction refers to.
     *
     * @param deferred whether the instruction only makes a lambda or a method reference of it
     */
    record Callee(String owner, String signature, boolean virtual, boolean deferred) {}

    String signature() {
        return code.name + code.desc;
    }

    boolean isPrivate() {
        return (code.access & Opcodes.ACC_PRIVATE) != 0;
    }

    boolean isPublicConstructor() {
        return (code.access & Opcodes.ACC_PUBLIC) != 0 && code.name.equals("<init>");
    }

    boolean isCallableOnInstance() {
        return (code.access & Opcodes.ACC_STATIC) == 0 && !code.name.equals("<init>");
    }

    boolean isSuperConstructor(Callee constructor) {
        return code.name.equals("<init>") && constructor.owner().equals(owner.superName);
    }

    /** The name in the source. A lambda has that of the method around it. */
    String sourceName() {
        String name = code.name.replaceFirst("^lambda\\$(.+?)\\$.*", "$1");
        return Set.of("<init>", "new", "static").contains(name) ? owner.name.replaceFirst(".*[/$](?=\\D)", "") : name;
    }

    /** The source file with its package, such as {@code example/BySlot.java}. */
    String file() {
        return owner.sourceFile == null ? owner.name : owner.name.replaceFirst("[^/]+$", "") + owner.sourceFile;
    }

    List<AbstractInsnNode> instructions() {
        return List.of(code.instructions.toArray());
    }

    /** The instructions without those that make and throw an {@code AssertionError}, which no passing test runs. */
    List<AbstractInsnNode> passingInstructions() {
        List<AbstractInsnNode> passing = new ArrayList<>();
        boolean failing = false;
        for (AbstractInsnNode instruction : code.instructions) {
            failing |= instruction instanceof TypeInsnNode type
                    && type.getOpcode() == Opcodes.NEW
                    && type.desc.equals("java/lang/AssertionError");
            if (!failing || instruction instanceof LineNumberNode) {
                passing.add(instruction);
            }
            failing &= instruction.getOpcode() != Opcodes.ATHROW;
        }
        return passing;
    }

    /** The lines of {@link #passingInstructions}; empty if the class has no line numbers. */
    Set<Integer> lines() {
        Set<Integer> lines = new TreeSet<>();
        int line = 0;
        for (AbstractInsnNode instruction : passingInstructions()) {
            if (instruction instanceof LineNumberNode number) {
                line = number.line;
            } else if (instruction.getOpcode() >= 0 && line > 0) {
                lines.add(line);
            }
        }
        return lines;
    }

    /**
     * The methods that some of this method's instructions refer to. Reading a static field refers to its initialiser.
     */
    List<Callee> callees(List<AbstractInsnNode> instructions) {
        List<Callee> callees = new ArrayList<>();
        for (AbstractInsnNode instruction : instructions) {
            if (instruction instanceof MethodInsnNode call) {
                boolean virtual =
                        call.getOpcode() == Opcodes.INVOKEVIRTUAL || call.getOpcode() == Opcodes.INVOKEINTERFACE;
                callees.add(new Callee(call.owner, call.name + call.desc, virtual, /* deferred= */ false));
            } else if (instruction instanceof FieldInsnNode field && field.getOpcode() == Opcodes.GETSTATIC) {
                callees.add(new Callee(field.owner, STATIC_INITIALISER, /* virtual= */ false, /* deferred= */ false));
            } else if (instruction instanceof InvokeDynamicInsnNode lambda) {
                for (Object argument : lambda.bsmArgs) {
                    if (argument instanceof Handle body) {
                        boolean virtual =
                                body.getTag() == Opcodes.H_INVOKEVIRTUAL || body.getTag() == Opcodes.H_INVOKEINTERFACE;
                        callees.add(new Callee(
                                body.getOwner(), body.getName() + body.getDesc(), virtual, /* deferred= */ true));
                    }
                }
            }
        }
        return callees;
    }
}
