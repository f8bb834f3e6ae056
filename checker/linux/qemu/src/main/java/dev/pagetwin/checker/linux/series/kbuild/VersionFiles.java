package dev.pagetwin.checker.linux.series.kbuild;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads single files of the user's tree plus an {@link Overlay}. */
public final class VersionFiles {
    private VersionFiles() {}

    /**
     * A missing file has the kind {@code DELETED}.
     *
     * @throws IOException if the file cannot be read
     * @throws BadInput for a symbolic link that leaves the tree
     */
    public static Overlay.Entry read(Path tree, Overlay overlay, String path) throws IOException {
        Overlay.Entry entry = overlay.files().get(path);
        if (entry != null) {
            return entry;
        }
        Path file = tree.resolve(path);
        if (Files.isSymbolicLink(file)) {
            Path parent = Directories.parent(file);
            Path target = parent.resolve(Files.readSymbolicLink(file)).normalize();
            // Only files in the tree are hashed for the cache key, so an edit of a target outside it would go
            // unnoticed.
            if (!target.startsWith(tree) && Files.exists(file)) {
                throw new BadInput(file + ": links to " + target + ", which is outside the tree");
            }
            // The text of a link is its target, relative to the link's directory.
            String relativeTarget =
                    target.equals(parent) ? "." : parent.relativize(target).toString();
            return new Overlay.Entry(Overlay.Kind.SYMLINK, relativeTarget);
        }
        if (!Files.isRegularFile(file)) {
            return new Overlay.Entry(Overlay.Kind.DELETED, "");
        }
        // ISO-8859-1 maps each byte to one character, so any contents are preserved.
        return new Overlay.Entry(kindOf(file), Files.readString(file, ISO_8859_1));
    }

    static Overlay.Kind kindOf(Path regularFile) {
        return regularFile.toFile().canExecute() ? Overlay.Kind.EXECUTABLE : Overlay.Kind.FILE;
    }

    /** A letter for the kind of file (F, E for an executable, S for a link), and a hash of the contents. */
    public static String digestOfFile(Overlay.Entry entry) {
        return entry.kind().name().charAt(0) + Digest.of(entry.text().getBytes(ISO_8859_1));
    }
}
