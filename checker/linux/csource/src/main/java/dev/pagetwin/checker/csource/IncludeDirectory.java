package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.text.CFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The directory that {@link ModuleBuilder} gives to clang as its only include path, in place of the kernel's headers.
 *
 * <p>The subdirectory {@code pt} has pagetwin's own files: the sources of a {@link Shim}, and its stub header
 * {@code kernel.h}, which imitates the kernel's API. A few real headers are copied from the kernel tree. Every other
 * header that the C code includes is a one-line file that includes the stub header.
 */
record IncludeDirectory(Path root) {
    private static final String OWN_FILES = "pt";

    /** The path of one of pagetwin's own files. */
    Path ownFile(String name) {
        return root.resolve(OWN_FILES).resolve(name);
    }

    /** Copies a shim's sources and stub headers from the resources. */
    void addShim(Shim shim) throws IOException {
        Files.createDirectories(root.resolve(OWN_FILES));
        String resourceDirectory = shim.name().toLowerCase(Locale.ROOT);
        for (String name : shim.supportFiles()) {
            copyResource(resourceDirectory, name);
        }
        copyResource(resourceDirectory, "kernel.h");
        copyResource("common", "locks.h");
    }

    private void copyResource(String resourceDirectory, String name) throws IOException {
        try (InputStream in = IncludeDirectory.class.getResourceAsStream("/" + resourceDirectory + "/" + name)) {
            Files.write(ownFile(name), in == null ? new byte[0] : in.readAllBytes());
        }
    }

    /**
     * Writes a header under the name by which it is included. That is the part of its path after {@code include/}, such
     * as {@code asm/pgtable.h}, or else its file name.
     */
    void addHeader(String path, String text) throws IOException {
        Path copy = root.resolve(path.replaceFirst("^.*include/|^.*/", ""));
        Files.createDirectories(copy.resolveSibling("."));
        Files.writeString(copy, text);
    }

    /** Creates a missing header that only includes the stub header. Returns whether it was created. */
    boolean redirectToStubs(String header) throws IOException {
        Path redirect = root.resolve(header).normalize();
        if (!redirect.startsWith(root) || Files.exists(redirect)) {
            return false;
        }
        Files.createDirectories(redirect.resolveSibling("."));
        Files.writeString(redirect, "#include <pt/kernel.h>\n");
        return true;
    }

    /**
     * Writes the two files through which the stub header includes the user's headers, and returns those headers parsed.
     *
     * <p>A user's header that defines a name which the tree's headers need is included before them. Any other is
     * included after them, so that it can use their names.
     */
    List<CFile> writeUserIncludes(List<Path> includes, List<CFile> treeHeaders) throws IOException {
        Set<String> needed = new HashSet<>();
        treeHeaders.forEach(header -> needed.addAll(header.tokens()));
        treeHeaders.forEach(header -> needed.removeAll(header.declaredNames()));
        StringBuilder early = new StringBuilder();
        StringBuilder late = new StringBuilder();
        List<CFile> parsed = new ArrayList<>();
        for (Path include : includes) {
            CFile header = new CFile(CFile.textOf(include));
            StringBuilder includeList = Collections.disjoint(needed, header.definedNames()) ? late : early;
            // Each object file gets a copy of what the header defines, and the linker must keep only one.
            header.globalNames()
                    .forEach(name ->
                            includeList.append("#pragma weak ").append(name).append('\n'));
            includeList.append("#include \"").append(include.toAbsolutePath()).append("\"\n");
            parsed.add(header);
        }
        Files.writeString(ownFile("user-early.h"), early);
        Files.writeString(ownFile("user-late.h"), late);
        return parsed;
    }

    /** The text of both stub headers. */
    String stubHeaderText() throws IOException {
        return CFile.textOf(ownFile("kernel.h")) + CFile.textOf(ownFile("locks.h"));
    }
}
