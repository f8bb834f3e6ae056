package dev.pagetwin.checker.design.lines;

import dev.pagetwin.impl.arch.Always;
import dev.pagetwin.impl.arch.Sometimes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.LineNumberNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;
import org.objectweb.asm.tree.TypeInsnNode;

record DesignMethod(ClassNode owner, MethodNode code) {
    static final String STATIC_INITIALISER = "<clinit>()V";

    private static final String LAMBDA_NAME = "^lambda\\$(.+?)\\$.*";

    /**
     * javac names a lambda in a constructor {@code lambda$new$0}, and one in a static initialiser
     * {@code lambda$static$0}.
     */
    private static final Set<String> INITIALISER_NAMES = Set.of("<init>", "new", "static");

    /**
     * Matches {@code example/Pool$} in {@code example/Pool$Entry}. Never ends before a digit, so {@code Pool$1} keeps
     * its name.
     */
    private static final String QUALIFIER = ".*[/$](?=\\D)";

    /**
     * A method that an instruction refers to, such as {@code save()[J} of {@code example/Pool}. It is {@code deferred}
     * if the instruction only creates a lambda or method reference that may call it later.
     */
    record Callee(String owner, String signature, boolean virtual, boolean deferred) {
        static Callee ofCall(MethodInsnNode call) {
            boolean virtual = call.getOpcode() == Opcodes.INVOKEVIRTUAL || call.getOpcode() == Opcodes.INVOKEINTERFACE;
            return new Callee(call.owner, call.name + call.desc, virtual, /* deferred= */ false);
        }

        static Callee ofLambdaBody(Handle body) {
            boolean virtual = body.getTag() == Opcodes.H_INVOKEVIRTUAL || body.getTag() == Opcodes.H_INVOKEINTERFACE;
            return new Callee(body.getOwner(), body.getName() + body.getDesc(), virtual, /* deferred= */ true);
        }
    }

    String signature() {
        return code.name + code.desc;
    }

    /** Whether only the design's own code can call it. */
    boolean isHelper() {
        return (code.access & (Opcodes.ACC_PUBLIC | Opcodes.ACC_PROTECTED)) == 0 && !code.name.startsWith("<");
    }

    boolean isProperty() {
        Set<String> marks = Set.of(Type.getDescriptor(Always.class), Type.getDescriptor(Sometimes.class));
        return code.visibleAnnotations != null
                && code.visibleAnnotations.stream().anyMatch(annotation -> marks.contains(annotation.desc));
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

    /** A lambda has the name of the method around it, and a constructor has the name of its class. */
    String sourceName() {
        String name = code.name.replaceFirst(LAMBDA_NAME, "$1");
        return INITIALISER_NAMES.contains(name) ? owner.name.replaceFirst(QUALIFIER, "") : name;
    }

    /** The source file with its package, such as {@code example/BySlot.java}. */
    String file() {
        if (owner.sourceFile == null) {
            return owner.name;
        }
        String packageDirectory = owner.name.substring(0, owner.name.lastIndexOf('/') + 1);
        return packageDirectory + owner.sourceFile;
    }

    List<AbstractInsnNode> instructions() {
        return List.of(code.instructions.toArray());
    }

    /** Leaves out the code that creates and throws an {@code AssertionError}. */
    private List<AbstractInsnNode> passingInstructions() {
        List<AbstractInsnNode> passing = new ArrayList<>();
        boolean inFailedAssertion = false;
        for (AbstractInsnNode instruction : code.instructions) {
            if (instruction instanceof TypeInsnNode type
                    && type.getOpcode() == Opcodes.NEW
                    && type.desc.equals("java/lang/AssertionError")) {
                inFailedAssertion = true;
            }
            // Keep every line marker, since it also gives the line of the instructions after the throw.
            if (!inFailedAssertion || instruction instanceof LineNumberNode) {
                passing.add(instruction);
            }
            if (instruction.getOpcode() == Opcodes.ATHROW) {
                inFailedAssertion = false;
            }
        }
        return passing;
    }

    /** The source lines that a passing test can run; empty if the class file has no line numbers. */
    Set<Integer> lines() {
        Set<Integer> lines = new TreeSet<>();
        int line = 0;
        for (AbstractInsnNode instruction : passingInstructions()) {
            // Labels and other pseudo-instructions have a negative opcode.
            boolean isRealInstruction = instruction.getOpcode() >= 0;
            if (instruction instanceof LineNumberNode number) {
                line = number.line;
            } else if (isRealInstruction && line > 0) {
                lines.add(line);
            }
        }
        return lines;
    }

    List<Callee> allCallees() {
        return calleesOf(instructions());
    }

    List<Callee> calleesInPassingTest() {
        return calleesOf(passingInstructions());
    }

    private static List<Callee> calleesOf(List<AbstractInsnNode> instructions) {
        List<Callee> callees = new ArrayList<>();
        for (AbstractInsnNode instruction : instructions) {
            if (instruction instanceof MethodInsnNode call) {
                callees.add(Callee.ofCall(call));
            } else if (instruction instanceof FieldInsnNode field && field.getOpcode() == Opcodes.GETSTATIC) {
                // A read of a static field may run the static initialiser of its class.
                callees.add(new Callee(field.owner, STATIC_INITIALISER, /* virtual= */ false, /* deferred= */ false));
            } else if (instruction instanceof InvokeDynamicInsnNode lambda) {
                // The body of a lambda is among the arguments of the instruction's bootstrap method (bsm).
                for (Object argument : lambda.bsmArgs) {
                    if (argument instanceof Handle body) {
                        callees.add(Callee.ofLambdaBody(body));
                    }
                }
            }
        }
        return callees;
    }
}
