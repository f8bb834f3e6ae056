package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Machine;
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
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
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

/** Generates PIT mutants in a deterministic order. */
final class Mutants {
    private static final String PREFIX = "dev.pagetwin.";

    /** Methods that only produce text or memory statistics, which no check compares. */
    private static final Set<String> LEFT_OUT = Set.of("toString", "sentence", "bytes");

    /** PIT's filters for equivalent mutants and compiler-generated methods. */
    private final MutationInterceptor filters = new CompoundMutationInterceptor(List.of(
            new EquivalentReturnMutationFilter().createInterceptor(null), new RecordFilter(), new EnumFilter()));

    private final ClassByteArraySource source = ClassloaderByteArraySource.fromContext();
    private final Mutater mutater =
            new GregorEngineFactory().createEngine(EngineArguments.arguments()).createMutator(source);

    /** The mutants of a package (relative to {@code dev.pagetwin}) and its subpackages, deterministically shuffled. */
    List<MutationDetails> of(String name) throws IOException {
        List<MutationDetails> mutations = new ArrayList<>();
        for (String type : classes(name)) {
            filters.begin(ClassTree.fromBytes(source.getBytes(type).orElseThrow()));
            filters.intercept(mutater.findMutations(ClassName.fromString(type)), mutater).stream()
                    .filter(m -> !LEFT_OUT.contains(m.getMethod()))
                    .sorted(Comparator.comparing(MutationDetails::getId))
                    .forEach(mutations::add);
            filters.end();
        }
        if (mutations.isEmpty()) {
            throw new IOException("found no class in " + PREFIX + name + ", expected a package such as impl.path");
        }
        Collections.shuffle(mutations, new Random(name.hashCode()));
        return mutations;
    }

    /** The bytecode of the mutated class. */
    byte[] bytes(MutationDetails mutant) {
        return mutater.getMutation(mutant.getId()).getBytes();
    }

    private static List<String> classes(String name) throws IOException {
        Class<?> anchor = name.startsWith("spec") ? Machine.class : Kernel.class;
        try {
            Path code = Path.of(
                    anchor.getProtectionDomain().getCodeSource().getLocation().toURI());
            if (Files.isDirectory(code)) {
                return below(code, name);
            }
            try (FileSystem jar = FileSystems.newFileSystem(URI.create("jar:" + code.toUri()), Map.of())) {
                return below(jar.getPath("/"), name);
            }
        } catch (URISyntaxException e) {
            throw new IOException(e);
        }
    }

    private static List<String> below(Path code, String name) throws IOException {
        Path directory = code.resolve((PREFIX + name).replace('.', '/'));
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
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
