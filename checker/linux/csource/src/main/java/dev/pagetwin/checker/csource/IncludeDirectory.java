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
 * The include directory with which pagetwin compiles the user's kernel C files. It replaces the kernel's include path,
 * and has three kinds of files:
 *
 * <ul>
 *   <li>pagetwin's own files, in the subdirectory {@code pt}. They include the <em>stub header</em> {@code kernel.h},
 *       which imitates the kernel's API.
 *   <li>A few real headers, which are copied from the kernel tree or from the user's files.
 *   <li>For each header that the C code includes but clang cannot find, a one-line file that includes the stub header.
 * </ul>
 */
record IncludeDirectory(Path root) {
    private static final String OWN_FILES = "pt";

    /** The path of one of pagetwin's own files. */
    Path ownFile(String name) {
        return root.resolve(OWN_FILES).resolve(name);
    }

    /**
     * Copies a shim from the resources. A shim is the stub header and the supporting C files for one kind of kernel
     * file.
     */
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
     * Writes a copy of a real header, under the name by which C code includes it. For example,
     * {@code arch/arm64/include/asm/pgtable.h} becomes {@code asm/pgtable.h}. A path without {@code include/} keeps
     * only its file name.
     */
    void addHeader(String path, String text) throws IOException {
        String includeName = path.replaceFirst("^.*include/|^.*/", "");
        Path copy = root.resolve(includeName);
        Files.createDirectories(copy.resolveSibling("."));
        Files.writeString(copy, text);
    }

    /** If a header is missing, creates it as a file that only includes the stub header. Returns whether it did so. */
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
     * Makes the stub header include the extra headers that the user has given with {@code --include}. Returns these
     * headers in parsed form.
     *
     * <p>The stub header includes {@code user-early.h}, then the headers from the kernel tree, and then
     * {@code user-late.h}. This method writes the first and the last. A user's header goes into the early file if the
     * tree's headers need one of its definitions. Otherwise it goes into the late file, where it can use the tree's
     * definitions.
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
            // Every object file includes the header, and so defines the header's functions and variables. Make them
            // weak symbols, so that the linker accepts the duplicates.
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

    /** The text of the stub header, followed by the stubs for locks. */
    String stubHeaderText() throws IOException {
        return CFile.textOf(ownFile("kernel.h")) + CFile.textOf(ownFile("locks.h"));
    }
}
