package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.linux.common.csyntax.CFile;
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
 * Replaces the kernel's include path. It has pagetwin's own files in {@code pt}, a few real headers, and for each
 * missing header a file that includes the stub header {@code kernel.h}.
 */
record IncludeDirectory(Path root) {
    private static final String OWN_FILES = "pt";

    Path ownFile(String name) {
        return root.resolve(OWN_FILES).resolve(name);
    }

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
     * {@code arch/arm64/include/asm/pgtable.h} becomes {@code asm/pgtable.h}. Without {@code include/}, only the file
     * name stays.
     */
    void addHeader(String path, String text) throws IOException {
        String includeName = path.replaceFirst("^.*include/|^.*/", "");
        Path copy = root.resolve(includeName);
        Files.createDirectories(copy.resolveSibling("."));
        Files.writeString(copy, text);
    }

    /** Creates a missing header as one that includes the stub header. Returns whether it did so. */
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
     * The stub header includes {@code user-early.h}, the tree's headers and {@code user-late.h}. A header of
     * {@code --include} is early if the tree's headers need it, and otherwise late, where it can use their definitions.
     */
    List<CFile> writeUserIncludes(List<Path> includes, List<CFile> treeHeaders) throws IOException {
        // The tree's headers may need any name that they mention and do not declare themselves.
        Set<String> neededByTree = new HashSet<>();
        treeHeaders.forEach(header -> neededByTree.addAll(header.tokens()));
        treeHeaders.forEach(header -> neededByTree.removeAll(header.declaredNames()));
        StringBuilder early = new StringBuilder();
        StringBuilder late = new StringBuilder();
        List<CFile> parsed = new ArrayList<>();
        for (Path include : includes) {
            CFile header = new CFile(CFile.textOf(include));
            StringBuilder includeList = Collections.disjoint(neededByTree, header.definedNames()) ? late : early;
            // Every object file defines the header's functions and variables, so the linker needs weak symbols.
            for (String name : header.globalNames()) {
                includeList.append("#pragma weak ").append(name).append('\n');
            }
            includeList.append("#include \"").append(include.toAbsolutePath()).append("\"\n");
            parsed.add(header);
        }
        Files.writeString(ownFile("user-early.h"), early);
        Files.writeString(ownFile("user-late.h"), late);
        return parsed;
    }

    String stubHeaderText() throws IOException {
        return CFile.textOf(ownFile("kernel.h")) + CFile.textOf(ownFile("locks.h"));
    }
}
