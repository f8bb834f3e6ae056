package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.compound.Bulk;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Names the source files that have to do with a built-in design's failure, relative to the top of the source tree. */
public final class CheckoutPaths {
    private CheckoutPaths() {}

    public static List<String> archSourceFiles(Design design, Bounds bounds) {
        Set<Class<?>> classes = new LinkedHashSet<>(design.origin().classes());
        // Boot a kernel to learn which classes it uses. A nested class is in the file of its nest host.
        design.boot(bounds).archClasses().forEach(type -> classes.add(type.getNestHost()));
        return classes.stream().map(CheckoutPaths::sourceOf).toList();
    }

    public static String implementationFile(Class<?> operation) {
        // The kernel saves and restores its state itself, so this operation has no file of its own.
        if (operation == Bulk.Snapshot.class) {
            return sourceOf(Kernel.class);
        }
        boolean isBulk = Bulk.class.isAssignableFrom(operation);
        String directory = isBulk ? "bulk/" : "path/" + subpackageOf(operation) + "/";
        return "impl/src/main/java/dev/pagetwin/impl/" + directory + fileOf(operation);
    }

    public static String specificationFile(Class<?> operation) {
        return "spec/src/main/java/" + operation.getNestHost().getName().replace('.', '/') + ".java";
    }

    private static String sourceOf(Class<?> type) {
        String module = type.getName().startsWith(Kernel.class.getPackageName()) ? "impl" : "checker/model";
        return module + "/src/main/java/" + type.getName().replace('.', '/') + ".java";
    }

    /** The last part of the operation's package, which has the same name in {@code spec/op} and {@code impl/path}. */
    private static String subpackageOf(Class<?> operation) {
        String packageName = operation.getPackageName();
        return packageName.substring(packageName.lastIndexOf('.') + 1);
    }

    private static String fileOf(Class<?> type) {
        return type.getNestHost().getSimpleName() + ".java";
    }
}
