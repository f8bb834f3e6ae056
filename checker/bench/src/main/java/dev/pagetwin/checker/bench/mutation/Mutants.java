package dev.pagetwin.checker.bench.mutation;

import java.io.File;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.pitest.bytecode.analysis.ClassTree;
import org.pitest.classinfo.ClassByteArraySource;
import org.pitest.classinfo.ClassName;
import org.pitest.classpath.ClassPath;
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

/** The classes of a package, and the mutants that PIT's default operators make of them. */
final class Mutants {
    private final ClassByteArraySource source = ClassloaderByteArraySource.fromContext();
    private final Mutater mutater =
            new GregorEngineFactory().createEngine(EngineArguments.arguments()).createMutator(source);
    private final List<String> classNames;
    private final List<Mutant> mutants = new ArrayList<>();

    Mutants(List<String> classNames) {
        this.classNames = classNames;
        // These filters drop equivalent returns, and the generated methods of records and enums. They need no
        // parameters, hence null.
        MutationInterceptor filters = new CompoundMutationInterceptor(List.of(
                new EquivalentReturnMutationFilter().createInterceptor(null), new RecordFilter(), new EnumFilter()));
        for (String name : classNames) {
            filters.begin(ClassTree.fromBytes(originalClassFile(name)));
            filters.intercept(mutater.findMutations(ClassName.fromString(name)), mutater).stream()
                    .sorted(Comparator.comparing(MutationDetails::getId))
                    .forEachOrdered(details -> mutants.add(new Mutant(/* number= */ mutants.size(), details)));
            filters.end();
        }
    }

    /** Covers subpackages, but not unit tests. */
    static Mutants of(MutationTarget target) {
        List<File> roots = ClassPath.getClassPathElementsAsFiles().stream()
                .filter(root -> !root.getName().equals("test-classes"))
                .toList();
        Collection<String> classNames = new ClassPath(roots).findClasses(name -> isMutated(target, name));
        return new Mutants(classNames.stream().distinct().sorted().toList());
    }

    private static boolean isMutated(MutationTarget target, String className) {
        boolean isInPackage = className.startsWith(target.packageName() + ".");
        boolean isPackageOrModuleInfo = className.endsWith("-info");
        return isInPackage && target.includes(className) && !isPackageOrModuleInfo;
    }

    List<String> classNames() {
        return classNames;
    }

    /** A mutant's number is its index in this list. */
    List<Mutant> all() {
        return mutants;
    }

    List<Mutant> ofClass(String className) {
        return mutants.stream()
                .filter(mutant -> mutant.className().equals(className))
                .toList();
    }

    byte[] originalClassFile(String className) {
        return source.getBytes(className).orElseThrow();
    }

    byte[] mutatedClassFile(Mutant mutant) {
        return mutater.getMutation(mutant.details().getId()).getBytes();
    }
}
