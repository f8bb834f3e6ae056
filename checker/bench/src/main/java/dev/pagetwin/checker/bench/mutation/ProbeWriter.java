package dev.pagetwin.checker.bench.mutation;

import java.util.ArrayList;
import java.util.List;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.InsnList;
import org.objectweb.asm.tree.InsnNode;
import org.objectweb.asm.tree.JumpInsnNode;
import org.objectweb.asm.tree.LdcInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;
import org.pitest.bytecode.analysis.ClassTree;

/**
 * Inserts calls of {@link MutantProbes} into a class. A cost probe counts a call, a loop iteration or a new array. A
 * mutant probe precedes the instruction that a mutant would change, and inspects its operands.
 */
final class ProbeWriter {
    private enum ProbeMethod {
        WORK("work", "()V"),
        ALLOCATE("allocate", "(I)V"),
        DIFFERS("differs", "(I)V"),
        DIFFERS_IF_EQUAL("differsIfEqual", "(III)V"),
        DIFFERS_IF_UNEQUAL("differsIfUnequal", "(III)V"),
        DIFFERS_IF_NOT_NULL("differsIfNotNull", "(Ljava/lang/Object;I)V");

        private final String methodName;
        private final String descriptor;

        ProbeMethod(String methodName, String descriptor) {
            this.methodName = methodName;
            this.descriptor = descriptor;
        }

        MethodInsnNode callInstruction() {
            String owner = Type.getInternalName(MutantProbes.class);
            return new MethodInsnNode(Opcodes.INVOKESTATIC, owner, methodName, descriptor);
        }
    }

    private record Insertion(InsnList methodBody, AbstractInsnNode instruction, InsnList probe) {
        void apply() {
            methodBody.insertBefore(instruction, probe);
        }
    }

    private ProbeWriter() {}

    static byte[] instrument(byte[] bytes, List<Mutant> mutants) {
        ClassTree tree = ClassTree.fromBytes(bytes);
        // A probe shifts the indices of later instructions, so find all places first, and insert the probes at the end.
        List<Insertion> insertions = new ArrayList<>();
        for (Mutant mutant : mutants) {
            InsnList body = tree.method(mutant.details().getId().getLocation())
                    .orElseThrow()
                    .rawNode()
                    .instructions;
            AbstractInsnNode original = body.get(mutant.details().getInstructionIndex());
            insertions.add(new Insertion(body, original, mutantProbe(mutant, original.getOpcode())));
        }
        for (MethodNode method : tree.rawNode().methods) {
            insertions.addAll(costProbes(method));
        }
        insertions.forEach(Insertion::apply);
        return toClassFile(tree);
    }

    static byte[] toClassFile(ClassTree tree) {
        ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        tree.rawNode().accept(writer);
        return writer.toByteArray();
    }

    private static List<Insertion> costProbes(MethodNode method) {
        InsnList body = method.instructions;
        // No probe starts a constructor: JaCoCo ignores an empty one, and a probe would make it count.
        boolean isConstructor = method.name.equals("<init>");
        List<Insertion> insertions = new ArrayList<>();
        for (AbstractInsnNode instruction : body) {
            // Count calls as well as loop iterations, since an endless loop may be in a caller that has no probes.
            boolean startsMethod = instruction == body.getFirst() && !isConstructor;
            boolean repeatsLoop =
                    instruction instanceof JumpInsnNode jump && body.indexOf(jump.label) < body.indexOf(jump);
            if (startsMethod || repeatsLoop) {
                insertions.add(new Insertion(body, instruction, workProbe()));
            } else if (allocatesArray(instruction)) {
                insertions.add(new Insertion(body, instruction, allocationProbe()));
            }
        }
        return insertions;
    }

    /** Whether the instruction makes an array whose length is on top of the stack. */
    private static boolean allocatesArray(AbstractInsnNode instruction) {
        if (instruction instanceof MethodInsnNode call) {
            boolean lastParameterIsInt = call.desc.contains("I)");
            return call.owner.equals("java/util/Arrays") && call.name.equals("copyOf") && lastParameterIsInt;
        }
        return instruction.getOpcode() == Opcodes.NEWARRAY || instruction.getOpcode() == Opcodes.ANEWARRAY;
    }

    private static InsnList workProbe() {
        InsnList probe = new InsnList();
        probe.add(ProbeMethod.WORK.callInstruction());
        return probe;
    }

    private static InsnList allocationProbe() {
        InsnList probe = new InsnList();
        probe.add(new InsnNode(Opcodes.DUP));
        probe.add(ProbeMethod.ALLOCATE.callInstruction());
        return probe;
    }

    private static InsnList mutantProbe(Mutant mutant, int opcode) {
        // The kind has a name from the mutation library PIT, such as "...ConditionalsBoundaryMutator".
        String kind = mutant.details().getMutator();
        if (kind.contains("Boundary")) {
            // The mutant has <= for <, or the like, which matters only if the two sides are equal.
            boolean comparesTwoInts = opcode >= Opcodes.IF_ICMPEQ;
            return comparesTwoInts
                    ? call(ProbeMethod.DIFFERS_IF_EQUAL, mutant, Opcodes.DUP2) // (left, right)
                    : call(ProbeMethod.DIFFERS_IF_EQUAL, mutant, Opcodes.DUP, Opcodes.ICONST_0); // (left, 0)
        }
        if (kind.contains("NullReturn")) {
            return call(ProbeMethod.DIFFERS_IF_NOT_NULL, mutant, Opcodes.DUP);
        }
        if (opcode == Opcodes.IRETURN) {
            int pushConstant = kind.contains("True") ? Opcodes.ICONST_1 : Opcodes.ICONST_0;
            return call(ProbeMethod.DIFFERS_IF_UNEQUAL, mutant, Opcodes.DUP, pushConstant);
        }
        if (opcode == Opcodes.LRETURN) {
            // The mutant returns 0L. The probe takes ints, so pass Long.compare(result, 0L) and 0.
            int[] pushArguments = {Opcodes.DUP2, Opcodes.LCONST_0, Opcodes.LCMP, Opcodes.ICONST_0};
            return call(ProbeMethod.DIFFERS_IF_UNEQUAL, mutant, pushArguments);
        }
        // Assume that any other mutant behaves differently whenever it is reached.
        return call(ProbeMethod.DIFFERS, mutant);
    }

    /** For example, {@code DUP, ICONST_0} gives the call {@code method(topOfStack, 0, mutantNumber)}. */
    private static InsnList call(ProbeMethod method, Mutant mutant, int... pushArguments) {
        InsnList probe = new InsnList();
        for (int opcode : pushArguments) {
            probe.add(new InsnNode(opcode));
        }
        probe.add(new LdcInsnNode(mutant.number()));
        probe.add(method.callInstruction());
        return probe;
    }
}
