package dev.pagetwin.checker.kernel.fetch;

import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.host.Subprocess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Fetches the sources of Debian's kernels. These files are GPL-2.0. */
public final class SourceTrees {
    private static final Pattern PACKAGE = Pattern.compile("linux-source-\\d.*");
    private static final Duration LIMIT = Duration.ofMinutes(15);
    private static final List<String> KEPT = List.of(
            "arch/arm64/mm",
            "arch/arm64/kernel",
            "arch/arm64/include",
            "arch/sparc/kernel",
            "arch/sparc/include",
            "include/asm-generic",
            "include/linux");

    private final KernelCache cache;
    private final Mirror mirror;
    private final Consumer<String> say;

    /** Reports each fetched tree to {@code say}. */
    public SourceTrees(KernelCache cache, Mirror mirror, Consumer<String> say) {
        this.cache = cache;
        this.mirror = mirror;
        this.say = say;
    }

    /** The tag and page table sources of a version such as {@code 6.12} or {@code newest}, fetched unless cached. */
    public Path tree(String version) {
        Path tree = cache.root()
                .resolve("sources")
                .resolve(KernelVersion.of(version).version());
        if (!Files.isDirectory(tree)) {
            fetch(version, KEPT, tree);
        }
        return tree;
    }

    /** Unpacks a whole tree as a new directory, and returns the version of its package. */
    public String unpack(String version, Path tree) {
        return fetch(version, List.of(""), tree);
    }

    private String fetch(String version, List<String> directories, Path tree) {
        Apt.check();
        String[] found = new String[1];
        Directories.beside(cache.root().resolve("sources/.scratch"), work -> {
            KernelVersion.Offer offer = KernelVersion.of(version)
                    .offer(suite -> new Apt(work.resolve(suite.word()), suite, Apt.host(work), mirror, say), PACKAGE);
            if (offer == null) {
                throw new SetupException(
                        "sources of Linux " + version + ": Debian has none, " + KernelVersion.EXPECTED);
            }
            Apt.Wanted one = offer.offered();
            Apt.unpack(offer.apt().download(List.of(one), work), work.resolve("root"), work);
            say.accept("unpacking " + one.name());
            Directories.whole(tree, to -> extract(work, one.name(), directories, to));
            found[0] = one.version();
        });
        return found[0];
    }

    private void extract(Path work, String name, List<String> directories, Path to) {
        Path archive = work.resolve("root/usr/src").resolve(name + ".tar.xz");
        List<String> command = new ArrayList<>(
                List.of("tar", "--strip-components=1", "-I", cache.xz().toString(), "-xf", archive.toString()));
        directories.forEach(directory -> command.add(name + "/" + directory));
        Subprocess.Result result = new Subprocess(command).in(to).run(work, LIMIT);
        if (!result.succeeded()) {
            throw new SetupException(archive + ": cannot be unpacked, " + result.errorLine());
        }
        // Debian's packaging makes git ignore the whole tree. A partial tree has no such file.
        new Subprocess("sed", "-i", "/^# Debian packaging/,$d", ".gitignore")
                .in(to)
                .run(work, LIMIT);
    }
}
