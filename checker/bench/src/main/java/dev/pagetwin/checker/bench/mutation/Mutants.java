package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.impl.Kernel;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.InsnList;
import org.objectweb.asm.tree.LdcInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.pitest.bytecode.analysis.ClassTree;
import org.pitest.classinfo.ClassByteArraySource;
import org.pitest.classinfo.ClassName;
import org.pitest.classpath.ClassloaderByteArraySource;
import org.pitest.mutationtest.EngineArguments;
import org.pitest.mutationtest.build.CompoundMutationInterceptor;
import org.pitest.mutationtest.build.MutationInterceptor;
import org.pitest.mutationtest.build.intercept.equivalent.EquivalentReturnMutationFilter;
import org.pitest.mutationtest.build.intercept.javafeatures.EnumFilter;
import org.pitest.mutationtest.build.intercept.javafeatures.RecordFilter;
import org.pitest.mutationtest.engine.Mutater;
import org.pitest.mutationtest.engine.MutationDetails;
import org.pitest.mutationtest.engine.gregor.config.GregorEngineFactory;

/** The mutants that PIT's default operators make of the implementation. */
final class Mutants {
    /** PIT's filters for equivalent mutants and compiler-generated methods. */
    private final MutationInterceptor filters = new CompoundMutationInterceptor(List.of(
            new EquivalentReturnMutationFilter().createInterceptor(null), new RecordFilter(), new EnumFilter()));

    private final ClassByteArraySource source = ClassloaderByteArraySource.fromContext();
    private final Mutater mutater =
            new GregorEngineFactory().createEngine(EngineArguments.arguments()).createMutator(source);

    /** All mutants in a random order, so that each prefix is a uniform sample. */
    List<MutationDetails> shuffled(long seed) throws IOException {
        List<MutationDetails> mutations = new ArrayList<>();
        for (String type : classes()) {
            filters.begin(parse(type));
            mutations.addAll(filters.intercept(mutater.findMutations(ClassName.fromString(type)), mutater));
            filters.end();
        }
        mutations.sort(Comparator.comparing(MutationDetails::getId));
        Collections.shuffle(mutations, new Random(seed));
        return mutations;
    }

    /** The bytecode of the mutated class, by its name. */
    Map<String, byte[]> mutated(MutationDetails mutant) {
        return Map.of(
                mutant.getClassName().asJavaName(),
                mutater.getMutation(mutant.getId()).getBytes());
    }

    /** Unmutated classes that call {@link MutantWorker#executed} before each instruction that a mutant changes. */
    Map<String, byte[]> withProbes(List<MutationDetails> sample) {
        record Site(InsnList code, AbstractInsnNode instruction) {}
        Map<String, ClassTree> trees = new HashMap<>();
        List<Site> sites = new ArrayList<>();
        // A probe shifts the indices of later instructions, so all sites are looked up first.
        for (MutationDetails mutant : sample) {
            ClassTree tree = trees.computeIfAbsent(mutant.getClassName().asJavaName(), this::parse);
            InsnList code =
                    tree.method(mutant.getId().getLocation()).orElseThrow().rawNode().instructions;
            sites.add(new Site(code, code.get(mutant.getInstructionIndex())));
        }
        for (int index = 0; index < sites.size(); index++) {
            InsnList probe = new InsnList();
            probe.add(new LdcInsnNode(index));
            probe.add(new MethodInsnNode(
                    Opcodes.INVOKESTATIC, Type.getInternalName(MutantWorker.class), "executed", "(I)V"));
            Site site = sites.get(index);
            site.code().insertBefore(site.instruction(), probe);
        }
        Map<String, byte[]> classes = new HashMap<>();
        trees.forEach((name, tree) -> {
            ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
            tree.rawNode().accept(writer);
            classes.put(name, writer.toByteArray());
        });
        return classes;
    }

    private ClassTree parse(String type) {
        return ClassTree.fromBytes(source.getBytes(type).orElseThrow());
    }

    private static List<String> classes() throws IOException {
        try {
            Path code = Path.of(Kernel.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            if (Files.isDirectory(code)) {
                return below(code);
            }
            try (FileSystem jar = FileSystems.newFileSystem(URI.create("jar:" + code.toUri()), Map.of())) {
                return below(jar.getPath("/"));
            }
        } catch (URISyntaxException e) {
            throw new IOException(e);
        }
    }

    private static List<String> below(Path code) throws IOException {
        Path directory = code.resolve(Kernel.class.getPackageName().replace('.', '/'));
        try (Stream<Path> files = Files.walk(directory)) {
            return files.map(file -> code.relativize(file).toString())
                    .filter(file -> file.endsWith(".class") && !file.endsWith("-info.class"))
                    .map(file ->
                            file.substring(0, file.length() - ".class".length()).replace('/', '.'))
                    .sorted()
                    .toList();
        }
    }
}
