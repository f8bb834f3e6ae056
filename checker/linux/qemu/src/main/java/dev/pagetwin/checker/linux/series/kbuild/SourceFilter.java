package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.series.patch.TreeFiles;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Tells which files of the user's tree are not sources of an arm64 kernel. They are neither hashed nor copied, so a
 * build in the user's own tree does not invalidate the cached kernels.
 */
public final class SourceFilter {
    private static final Set<String> PRODUCT_SUFFIXES = Set.of(
            "o", "a", "s", "i", "ko", "mod", "dtb", "dtbo", "order", "gcno", "dwo", "su", "lst", "pyc", "orig", "rej");

    /** Generated files for which kbuild leaves no .cmd file. */
    private static final Set<String> PRODUCT_NAMES = Set.of(
            "utsversion-tmp.h",
            "devicetable-offsets.h",
            "config_data",
            "av_permissions.h",
            "flask.h",
            "hyp_constants.h",
            "x509.genkey",
            "signing_key.pem",
            "dtbs-list");

    /** A third of the tree. The Kconfig files and tables of other architectures stay, since the build may read them. */
    private static final Pattern UNUSED = Pattern.compile("Documentation/(?!Kconfig).*"
            + "|tools/(testing/selftests|perf)/.*"
            + "|arch/(?!arm64/)[^/]+/boot/dts/.*\\.dts.?"
            // The code of other architectures, except for 32-bit arm, which the build may read.
            + "|arch/(?!arm)[^/]+/.*\\.[chS]");

    private SourceFilter() {}

    public static boolean isUnusedOnArm64(String path) {
        return UNUSED.matcher(path).matches();
    }

    /** Whether a build, an editor or pagetwin has made a file. All hidden files count as such. */
    public static boolean isGenerated(String path, Predicate<String> exists) {
        int nameStart = path.lastIndexOf('/') + 1;
        String name = path.substring(nameStart);
        String suffix = name.substring(name.lastIndexOf('.') + 1);
        return name.startsWith(".")
                || name.endsWith("~")
                || name.endsWith(".mod.c")
                || name.endsWith(".tab.h")
                || name.endsWith(".tab.c")
                || name.contains(".asn1.")
                || TreeFiles.isOutput(path, exists)
                || PRODUCT_NAMES.contains(name)
                || PRODUCT_SUFFIXES.contains(suffix)
                // kbuild leaves a file .NAME.cmd beside most files that it generates.
                || exists.test(path.substring(0, nameStart) + "." + name + ".cmd");
    }
}
