package dev.pagetwin.checker.bench.mutation;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jacoco.core.analysis.Analyzer;
import org.jacoco.core.analysis.CoverageBuilder;
import org.jacoco.core.analysis.IBundleCoverage;
import org.jacoco.core.data.ExecutionDataStore;
import org.jacoco.core.instr.Instrumenter;
import org.objectweb.asm.ConstantDynamic;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.InsnList;
import org.objectweb.asm.tree.LdcInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;
import org.pitest.bytecode.analysis.ClassTree;

/**
 * Measures coverage with JaCoCo in loaded classes. JaCoCo adds a method that fetches a class's probe flags, but a
 * loaded class cannot gain a method, so {@link #instrument} makes the code call {@link #flags} instead.
 */
public final class CodeCoverage {
    /** Indexed by class number, in the order of instrumentation. */
    private static boolean[][] flagsByClass = {};

    /** Holds the same arrays as {@link #flagsByClass}. */
    private final ExecutionDataStore executions = new ExecutionDataStore();

    private final Map<String, byte[]> classes = new HashMap<>();

    CodeCoverage() {}

    /** Instrumented methods call this for the flags that they set. */
    public static boolean[] flags(int classNumber) {
        return flagsByClass[classNumber];
    }

    byte[] instrument(String className, byte[] bytes) throws IOException {
        classes.put(className, bytes);
        int classNumber = flagsByClass.length;
        flagsByClass = Arrays.copyOf(flagsByClass, classNumber + 1);
        Instrumenter instrumenter = new Instrumenter((id, name, flagCount, method) -> {
            flagsByClass[classNumber] = executions.get(id, name, flagCount).getProbes();
            loadFlags(classNumber).accept(method);
            return 1; // the stack slots that the inserted code needs
        });
        ClassTree tree = ClassTree.fromBytes(instrumenter.instrument(bytes, className));
        // JaCoCo's $jacocoInit computes the dynamic constant $jacocoData, which holds the flags.
        tree.rawNode().methods.removeIf(method -> method.name.equals("$jacocoInit"));
        for (MethodNode method : tree.rawNode().methods) {
            for (AbstractInsnNode instruction : method.instructions.toArray()) {
                if (instruction instanceof LdcInsnNode load
                        && load.cst instanceof ConstantDynamic constant
                        && constant.getName().equals("$jacocoData")) {
                    method.instructions.insert(instruction, loadFlags(classNumber));
                    method.instructions.remove(instruction);
                }
            }
        }
        return ProbeWriter.toClassFile(tree);
    }

    private static InsnList loadFlags(int classNumber) {
        InsnList code = new InsnList();
        code.add(new LdcInsnNode(classNumber));
        code.add(new MethodInsnNode(Opcodes.INVOKESTATIC, Type.getInternalName(CodeCoverage.class), "flags", "(I)[Z"));
        return code;
    }

    IBundleCoverage result() throws IOException {
        CoverageBuilder builder = new CoverageBuilder();
        Analyzer analyzer = new Analyzer(executions, builder);
        for (Map.Entry<String, byte[]> type : classes.entrySet()) {
            analyzer.analyzeClass(type.getValue(), type.getKey());
        }
        return builder.getBundle("all");
    }
}
