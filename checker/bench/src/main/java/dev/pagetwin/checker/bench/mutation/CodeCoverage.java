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
 * Measures line and branch coverage with JaCoCo, in classes that the JVM has already loaded.
 *
 * <p>JaCoCo gives each class an array of flags, which it calls probes. The instrumented code sets them as it runs.
 * Normally JaCoCo adds a method to the class that fetches this array, but a loaded class cannot gain a method. So
 * {@link #instrument} removes that method, and makes the code call {@link #flags} instead.
 */
public final class CodeCoverage {
    /** The flags of each class, by class number. Classes are numbered in the order in which they were instrumented. */
    private static boolean[][] flagsByClass = {};

    /** JaCoCo's own record of the flags. It holds the same arrays as {@link #flagsByClass}. */
    private final ExecutionDataStore executions = new ExecutionDataStore();

    /** The class files before instrumentation, by class name. */
    private final Map<String, byte[]> classes = new HashMap<>();

    CodeCoverage() {}

    /** Instrumented methods call this for the flags that they set. */
    public static boolean[] flags(int classNumber) {
        return flagsByClass[classNumber];
    }

    /** Returns a copy of a class file whose code records its coverage. */
    byte[] instrument(String className, byte[] bytes) throws IOException {
        classes.put(className, bytes);
        int classNumber = flagsByClass.length;
        flagsByClass = Arrays.copyOf(flagsByClass, classNumber + 1);
        // JaCoCo calls this lambda to generate the bytecode that fetches the class's flags.
        Instrumenter instrumenter = new Instrumenter((id, name, flagCount, method) -> {
            flagsByClass[classNumber] = executions.get(id, name, flagCount).getProbes();
            loadFlags(classNumber).accept(method);
            return 1; // the stack slots that the inserted code needs
        });
        ClassTree tree = ClassTree.fromBytes(instrumenter.instrument(bytes, className));
        // JaCoCo has added the method $jacocoInit, which computes a dynamic constant $jacocoData that holds the flags.
        // Remove the method, and replace each load of the constant with a call of flags().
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

    /** Returns the bytecode for the call {@code CodeCoverage.flags(classNumber)}. */
    private static InsnList loadFlags(int classNumber) {
        InsnList code = new InsnList();
        code.add(new LdcInsnNode(classNumber));
        code.add(new MethodInsnNode(Opcodes.INVOKESTATIC, Type.getInternalName(CodeCoverage.class), "flags", "(I)[Z"));
        return code;
    }

    /** Returns the coverage of all instrumented classes so far. */
    IBundleCoverage result() throws IOException {
        CoverageBuilder builder = new CoverageBuilder();
        Analyzer analyzer = new Analyzer(executions, builder);
        for (Map.Entry<String, byte[]> type : classes.entrySet()) {
            analyzer.analyzeClass(type.getValue(), type.getKey());
        }
        return builder.getBundle("all");
    }
}
