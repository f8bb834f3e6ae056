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
 * Instruments a class for mutation testing, by inserting probes into its bytecode. A probe is a call of a static method
 * of {@link MutantProbes}. A mutant is the class with one instruction changed. There are two kinds of probe:
 * <ul>
 *   <li>A cost probe counts a method call, a loop iteration or a new array, so that an endless loop can be stopped.
 *   <li>A mutant probe goes into the original code, just before the instruction that a mutant would change. It records
 *       whether the mutant would behave differently with the operands that are on the stack.
 * </ul>
 */
final class ProbeWriter {
    private ProbeWriter() {}

    /** Returns the class file with cost probes, and with a mutant probe for each of these mutants. */
    static byte[] instrument(byte[] bytes, List<Mutant> mutants) {
        ClassTree tree = ClassTree.fromBytes(bytes);
        // A probe shifts the indices of later instructions, so the edits are collected first and applied at the end.
        List<Runnable> edits = new ArrayList<>();
        for (Mutant mutant : mutants) {
            InsnList code = tree.method(mutant.details().getId().getLocation())
                    .orElseThrow()
                    .rawNode()
                    .instructions;
            AbstractInsnNode site = code.get(mutant.details().getInstructionIndex());
            edits.add(() -> code.insertBefore(site, mutantProbe(mutant, site.getOpcode())));
        }
        for (MethodNode method : tree.rawNode().methods) {
            addCostProbeEdits(method, edits);
        }
        edits.forEach(Runnable::run);
        return toClassFile(tree);
    }

    private static void addCostProbeEdits(MethodNode method, List<Runnable> edits) {
        InsnList code = method.instructions;
        for (AbstractInsnNode site : code) {
            // Method entries count too, since an endless loop may be in a caller that has no probes.
            // Constructors get no entry probe, so that the coverage tool JaCoCo still ignores the empty ones.
            boolean entersMethod = site == code.getFirst() && !method.name.equals("<init>");
            boolean jumpsBackward = site instanceof JumpInsnNode jump && code.indexOf(jump.label) < code.indexOf(jump);
            if (entersMethod || jumpsBackward) {
                edits.add(() -> code.insertBefore(site, probeCall("work", /* parameterTypes= */ "")));
            } else if (allocatesArray(site)) {
                edits.add(() -> code.insertBefore(site, probeCall("allocate", /* parameterTypes= */ "I", Opcodes.DUP)));
            }
        }
    }

    static byte[] toClassFile(ClassTree tree) {
        ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        tree.rawNode().accept(writer);
        return writer.toByteArray();
    }

    /** Whether the instruction makes an array whose length is on top of the stack. */
    private static boolean allocatesArray(AbstractInsnNode site) {
        if (site instanceof MethodInsnNode call) {
            // "I)" in the descriptor means that the last parameter is an int, which is the new length.
            return call.owner.equals("java/util/Arrays") && call.name.equals("copyOf") && call.desc.contains("I)");
        }
        return site.getOpcode() == Opcodes.NEWARRAY || site.getOpcode() == Opcodes.ANEWARRAY;
    }

    /** Builds the probe of a mutant: push the operands, push the mutant's number, and call the probe method. */
    private static InsnList mutantProbe(Mutant mutant, int opcode) {
        InsnList code = probeWithoutMutantNumber(mutant.details().getMutator(), opcode);
        AbstractInsnNode call = code.getLast();
        code.insertBefore(call, new LdcInsnNode(mutant.number()));
        return code;
    }

    /**
     * Returns code that copies the instruction's operands, and calls the probe method that suits the kind of mutation.
     * The last parameter of each probe method is the mutant's number, which this code does not push yet. For example,
     * {@code DUP, ICONST_0} prepares the call {@code differsIfEqual(operand, 0, mutantNumber)}.
     *
     * <p>A boundary mutant, such as {@code <=} for {@code <}, differs only if the operands are equal. A mutant that
     * returns a constant differs only if the original returns something else. Any other mutant is assumed to differ
     * whenever it is reached.
     *
     * @param mutator the name that the mutation library PIT gives to the kind of mutation
     * @param opcode the original instruction
     */
    private static InsnList probeWithoutMutantNumber(String mutator, int opcode) {
        if (mutator.contains("Boundary")) {
            // The jumps from IF_ICMPEQ on compare two ints. The jumps with lower opcodes compare one int with zero.
            boolean hasTwoOperands = opcode >= Opcodes.IF_ICMPEQ;
            return hasTwoOperands
                    ? probeCall("differsIfEqual", "III", Opcodes.DUP2)
                    : probeCall("differsIfEqual", "III", Opcodes.DUP, Opcodes.ICONST_0);
        }
        if (mutator.contains("NullReturn")) {
            return probeCall("differsIfNotNull", "Ljava/lang/Object;I", Opcodes.DUP);
        }
        return switch (opcode) {
            case Opcodes.IRETURN -> {
                int pushMutantResult = mutator.contains("True") ? Opcodes.ICONST_1 : Opcodes.ICONST_0;
                yield probeCall("differsIfUnequal", "III", Opcodes.DUP, pushMutantResult);
            }
            // The mutant returns 0L. The probe method takes ints, so pass it Long.compare(result, 0L) and 0.
            case Opcodes.LRETURN ->
                probeCall("differsIfUnequal", "III", Opcodes.DUP2, Opcodes.LCONST_0, Opcodes.LCMP, Opcodes.ICONST_0);
            default -> probeCall("differs", "I");
        };
    }

    /**
     * The code that calls a static void method of {@link MutantProbes}.
     *
     * @param parameterTypes the method's parameters as in a JVM descriptor, such as "III" for three ints
     * @param pushArguments the opcodes that push the arguments
     */
    private static InsnList probeCall(String name, String parameterTypes, int... pushArguments) {
        InsnList code = new InsnList();
        for (int opcode : pushArguments) {
            code.add(new InsnNode(opcode));
        }
        code.add(new MethodInsnNode(
                Opcodes.INVOKESTATIC, Type.getInternalName(MutantProbes.class), name, "(" + parameterTypes + ")V"));
        return code;
    }
}
