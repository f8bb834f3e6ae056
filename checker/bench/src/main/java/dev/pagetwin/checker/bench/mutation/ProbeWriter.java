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

/** Adds the calls of {@link MutantProbes} to a class. */
final class ProbeWriter {
    private ProbeWriter() {}

    /** The class with the probes that count its cost, and with a probe for each of these mutants. */
    static byte[] instrument(byte[] bytes, List<Mutant> mutants) {
        ClassTree tree = ClassTree.fromBytes(bytes);
        // A probe shifts the indices of later instructions, so all sites are looked up first.
        List<Runnable> edits = new ArrayList<>();
        for (Mutant mutant : mutants) {
            InsnList code = tree.method(mutant.details().getId().getLocation())
                    .orElseThrow()
                    .rawNode()
                    .instructions;
            AbstractInsnNode site = code.get(mutant.details().getInstructionIndex());
            edits.add(() -> code.insertBefore(site, probe(mutant, site.getOpcode())));
        }
        for (MethodNode method : tree.rawNode().methods) {
            InsnList code = method.instructions;
            for (AbstractInsnNode site : code) {
                // Calls count, since the endless loop may be a caller's. JaCoCo ignores an empty constructor only if it
                // stays empty.
                boolean entersMethod = site == code.getFirst() && !method.name.equals("<init>");
                if (entersMethod
                        || site instanceof JumpInsnNode jump && code.indexOf(jump.label) < code.indexOf(jump)) {
                    edits.add(() -> code.insertBefore(site, call("work", "")));
                } else if (allocatesArray(site)) {
                    edits.add(() -> code.insertBefore(site, call("allocate", "I", Opcodes.DUP)));
                }
            }
        }
        edits.forEach(Runnable::run);
        return bytes(tree);
    }

    static byte[] bytes(ClassTree tree) {
        ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        tree.rawNode().accept(writer);
        return writer.toByteArray();
    }

    /** Whether the instruction makes an array whose length is on top of the stack. */
    private static boolean allocatesArray(AbstractInsnNode site) {
        if (site instanceof MethodInsnNode call) {
            return call.owner.equals("java/util/Arrays") && call.name.equals("copyOf") && call.desc.contains("I)");
        }
        return site.getOpcode() == Opcodes.NEWARRAY || site.getOpcode() == Opcodes.ANEWARRAY;
    }

    private static InsnList probe(Mutant mutant, int opcode) {
        InsnList code = comparison(mutant.details().getMutator(), opcode);
        code.insertBefore(code.getLast(), new LdcInsnNode(mutant.number()));
        return code;
    }

    /** A changed boundary matters only for equal operands, and a replaced result only if it was another one. */
    private static InsnList comparison(String mutator, int opcode) {
        if (mutator.contains("Boundary")) {
            return opcode >= Opcodes.IF_ICMPEQ
                    ? call("differsIfEqual", "III", Opcodes.DUP2)
                    : call("differsIfEqual", "III", Opcodes.DUP, Opcodes.ICONST_0);
        }
        if (mutator.contains("NullReturn")) {
            return call("differsIfNotNull", "Ljava/lang/Object;I", Opcodes.DUP);
        }
        return switch (opcode) {
            case Opcodes.IRETURN ->
                call(
                        "differsIfUnequal",
                        "III",
                        Opcodes.DUP,
                        mutator.contains("True") ? Opcodes.ICONST_1 : Opcodes.ICONST_0);
            case Opcodes.LRETURN ->
                call("differsIfUnequal", "III", Opcodes.DUP2, Opcodes.LCONST_0, Opcodes.LCMP, Opcodes.ICONST_0);
            default -> call("differs", "I");
        };
    }

    private static InsnList call(String name, String parameterTypes, int... pushArguments) {
        InsnList code = new InsnList();
        for (int opcode : pushArguments) {
            code.add(new InsnNode(opcode));
        }
        code.add(new MethodInsnNode(
                Opcodes.INVOKESTATIC, Type.getInternalName(MutantProbes.class), name, "(" + parameterTypes + ")V"));
        return code;
    }
}
