package dev.pagetwin.checker.linux.series.kbuild.files;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The digests of the files in the user's tree. Hashing it takes long, so the file {@code stamps} in {@code index}
 * remembers them by the stamps of the {@code TreeListing}.
 */
public record TreeDigests(Path tree, TreeListing listing, Path index, Runnable checkStop) {
    private static final int FILES_PER_COMMAND = 1000;

    private static final Duration SHA256SUM_TIMEOUT = Duration.ofMinutes(30);

    /** @throws IOException if a file or the index cannot be accessed */
    public SortedMap<String, String> digestByPath() throws IOException {
        Map<String, String> stampByPath = listing.sourceStamps();
        Map<String, String> oldDigestByStamp = StateFiles.readMap(index.resolve("stamps"));
        List<String> pathsToHash = new ArrayList<>();
        stampByPath.forEach((path, stamp) -> {
            if (!oldDigestByStamp.containsKey(stamp) && !Files.isSymbolicLink(tree.resolve(path))) {
                pathsToHash.add(path);
            }
        });
        Map<String, String> newDigestByPath = hashFiles(pathsToHash);
        Map<String, String> digestByStamp = new HashMap<>(2 * stampByPath.size());
        SortedMap<String, String> digestByPath = new TreeMap<>();
        for (Map.Entry<String, String> file : stampByPath.entrySet()) {
            checkStop.run();
            String path = file.getKey();
            String stamp = file.getValue();
            String digest = newDigestByPath.containsKey(path) ? newDigestByPath.get(path) : oldDigestByStamp.get(stamp);
            if (digest == null) {
                // A symbolic link, or a file that sha256sum could not read.
                digest = VersionFiles.digestOfFile(VersionFiles.read(tree, Overlay.NONE, path));
            }
            digestByStamp.put(stamp, digest);
            digestByPath.put(path, digest);
        }
        if (!digestByStamp.equals(oldDigestByStamp)) {
            StateFiles.writeMap(index.resolve("stamps"), digestByStamp);
        }
        return digestByPath;
    }

    /** Leaves out unreadable files. sha256sum is several times as fast as hashing in a JVM that has just started. */
    private Map<String, String> hashFiles(List<String> paths) {
        Map<String, String> digests = new HashMap<>();
        for (int from = 0; from < paths.size(); from += FILES_PER_COMMAND) {
            checkStop.run();
            List<String> command = new ArrayList<>(List.of("sha256sum", "--zero", "--"));
            command.addAll(paths.subList(from, Math.min(paths.size(), from + FILES_PER_COMMAND)));
            String output = new Subprocess(command)
                    .inDirectory(tree)
                    .run(index, SHA256SUM_TIMEOUT)
                    .out();
            // sha256sum prints "HASH  PATH" and a NUL for each file. Drop any text after the last NUL: if sha256sum was
            // killed, that text may have only the start of a path.
            String wholeLines = output.substring(0, output.lastIndexOf('\0') + 1);
            for (String line : wholeLines.split("\0")) {
                String[] fields = line.split("  ", 2);
                if (fields.length == 2) {
                    String sha256 = fields[0];
                    String path = fields[1];
                    // As in VersionFiles.digestOfFile(), a digest is F (file) or E (executable), then a shortened hash.
                    char kindLetter =
                            VersionFiles.kindOf(tree.resolve(path)).name().charAt(0);
                    digests.put(path, kindLetter + Digest.ofSha256(sha256));
                }
            }
        }
        return digests;
    }
}
