package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.cli.Main;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.setup.FakeCache;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.guest.vm.FakeVmServer;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A tiny tree, with fakes of the programs that build and boot it: the script {@code fake-tool}, and a {@link
 * FakeVmServer}. Everything in pagetwin is real.
 */
public final class FakeLinux implements AutoCloseable {
    static final String PATH_PROPERTY = "pagetwin.env.PATH";
    private static final Pattern FILE_OPTION =
            Pattern.compile("(--(?:patch|counterexamples|out|html|baseline|record-baseline|resume)=)(.*)");
    private static final List<String> HOST_TOOLS = List.of("make", "gcc", "flex", "bison", "bc", "perl");
    private static final List<String> CROSS_TOOLS =
            List.of("gcc", "ar", "ld", "nm", "objcopy", "objdump", "readelf", "strip", "addr2line");

    private static final String SOURCE = """
            /* instruction %d */
            int do_%s(struct mm_struct *mm)
            {
            \tlock(mm);
            \tunlock(mm);
            \treturn 0;
            }
            """;

    private static final String MAIL = """
            From 0000000000000000000000000000000000000000 Mon Sep 17 00:00:00 2001
            Subject: [PATCH] %1$s

            ---
            diff --git a/mm/%2$s.c b/mm/%2$s.c
            --- a/mm/%2$s.c
            +++ b/mm/%2$s.c
            @@ -4,2 +4,3 @@
             \tlock(mm);
            +\t%3$s
             \tunlock(mm);

            """;

    private final Path root;
    private Path cache;
    private FakeVmServer server;

    /**
     * The tree has {@code mm/mmap.c}, {@code munmap.c} and {@code fork.c}, which run in the calls of those names, and
     * {@code mm/unused.c}, which never runs.
     *
     * @param bug what is seeded in the tree itself
     */
    public FakeLinux(Path root, String bug) throws IOException {
        this.root = root;
        Output.write(root.resolve("linux/Makefile"), "VERSION = 6\nPATCHLEVEL = 99\n");
        Output.write(root.resolve("linux/mm/Makefile"), "");
        Output.write(root.resolve("linux/mm/bug.c"), seed(bug) + "\n");
        Output.write(root.resolve("linux/mm/unused.c"), SOURCE.formatted(1, "unused"));
        for (CallType call : List.of(CallType.MMAP, CallType.MUNMAP, CallType.FORK)) {
            Output.write(
                    root.resolve("linux/mm/" + call.text() + ".c"),
                    SOURCE.formatted(FakeVm.firstInstruction(call), call.text()));
        }
        installTools(Files.createDirectory(root.resolve("bin")));
        createCache("cache");
    }

    /** Makes later commands use an empty cache at this path below the root. */
    void startNewCache(String path) throws IOException {
        server.close();
        createCache(path);
    }

    private void createCache(String path) throws IOException {
        cache = root.resolve(path);
        // An existing libc directory keeps the C reproducer from fetching one.
        Files.createDirectories(cache.resolve("libc"));
        server = new FakeVmServer(cache);
        FakeCache.addExecutor(cache, root.resolve("bin/aarch64-linux-gnu-gcc"));
    }

    private static void installTools(Path bin) throws IOException {
        Path tool = bin.resolve("fake-tool");
        try (InputStream script = FakeLinux.class.getResourceAsStream("fake-tool")) {
            Files.copy(script, tool);
        }
        Files.setPosixFilePermissions(tool, PosixFilePermissions.fromString("rwxr-xr-x"));
        for (String name : Stream.concat(
                        HOST_TOOLS.stream(), CROSS_TOOLS.stream().map("aarch64-linux-gnu-"::concat))
                .toList()) {
            Files.createSymbolicLink(bin.resolve(name), tool);
        }
    }

    /** The statement that gives a kernel a {@link dev.pagetwin.checker.linux.guest.vm.FakeBug}. */
    public static String seed(String bug) {
        return "seed(\"" + bug + "\");";
    }

    /** A mail with a patch that adds a statement to the function in {@code mm/FILE.c}. */
    public static String patch(String subject, String file, String statement) {
        return MAIL.formatted(subject, file, statement);
    }

    /** A mail with a patch that replaces the statement of an earlier {@link #patch}. */
    static String replacing(String subject, String file, String old, String statements) {
        return patch(subject, file, statements)
                .replace(
                        "-4,2 +4,3 @@\n \tlock(mm);\n",
                        "-4,3 +4," + (2 + statements.lines().count()) + " @@\n \tlock(mm);\n-\t" + old + "\n");
    }

    /** Runs a command on the tree in this JVM. The files that its options name are in the directory. */
    CliRun run(Path directory, String command, Object... arguments) {
        System.setProperty(PATH_PROPERTY, path());
        try {
            return LinuxCli.of(line(directory, command, arguments).toArray());
        } finally {
            System.clearProperty(PATH_PROPERTY);
        }
    }

    /** Like {@link #run}, in a new JVM, which costs seconds. */
    CliRun spawn(Path directory, String command, Object... arguments) {
        List<String> line = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "linux"));
        line.addAll(line(directory, command, arguments));
        line.add("--progress=none");
        Subprocess.Result result =
                new Subprocess(line).withEnvironment("PATH", path()).run(root, Duration.ofMinutes(10));
        return new CliRun(result.code(), result.out(), result.err());
    }

    /** The cached indexes of the base. */
    List<Path> indexes() throws IOException {
        try (Stream<Path> files = Files.walk(cache)) {
            return files.filter(file -> file.getFileName().toString().startsWith("index-"))
                    .toList();
        }
    }

    /** A PATH that starts with the fake tools. */
    String path() {
        return root.resolve("bin") + ":" + System.getenv("PATH");
    }

    List<String> line(Path directory, String command, Object... arguments) {
        List<String> line = new ArrayList<>(
                List.of(command, "--tree=" + root.resolve("linux"), "--cache=" + cache, "--no-sandbox"));
        for (Object argument : arguments) {
            Matcher file = FILE_OPTION.matcher(argument.toString());
            line.add(file.matches() ? file.group(1) + directory.resolve(file.group(2)) : argument.toString());
        }
        return line;
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
