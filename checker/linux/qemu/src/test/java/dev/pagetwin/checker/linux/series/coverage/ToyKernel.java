package dev.pagetwin.checker.linux.series.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.common.host.Sandbox;
import dev.pagetwin.checker.linux.guest.setup.Llvm;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** A few files, linked by a real compiler at a kernel's addresses. */
record ToyKernel(Map<String, String> files, Build build, Toolchain tools) {
    static final Toolchain TOOLS = new Toolchain("aarch64-linux-gnu-", Sandbox.NONE);

    /** Files that are not among the {@code inputs} are in the tree, but not built. */
    static ToyKernel compile(Path tree, Map<String, String> files, String... inputs) throws IOException {
        return compile(TOOLS, tree, files, inputs);
    }

    static Toolchain clang() {
        return new Toolchain(TOOLS.prefix(), Sandbox.NONE, Llvm.find("-19"));
    }

    static ToyKernel compile(Toolchain tools, Path tree, Map<String, String> files, String... inputs)
            throws IOException {
        for (var file : files.entrySet()) {
            Files.createDirectories(tree.resolve(file.getKey()).getParent());
            Files.writeString(tree.resolve(file.getKey()), file.getValue());
        }
        Build build = new Build(tree, tree.toString(), Set.of(inputs), List.of(), inputs.length);
        Files.writeString(build.config(), "CONFIG_A=y\n");
        List<String> arguments = new ArrayList<>(List.of(tools.compiler()));
        arguments.addAll(List.of(tools.flags().split(" ")));
        if (tools.llvm() != null) {
            arguments.addAll(List.of(
                    "--target=aarch64-linux-gnu", "--ld-path=" + tools.llvm().lld()));
        }
        arguments.addAll(List.of("-O2", "-DCONFIG_A", "-nostdlib", "-static", "-Wl,-Ttext=0xffffffc080010000"));
        arguments.addAll(List.of("-o", build.vmlinux().toString()));
        List.of(inputs).stream().filter(path -> !path.endsWith(".h")).forEach(path -> arguments.add(tree + "/" + path));
        Subprocess.Result result = new Subprocess(arguments).inDirectory(tree).run(tree, Duration.ofMinutes(1));
        assertThat(result.code()).as(result.err()).isZero();
        return new ToyKernel(files, build, tools);
    }

    /** Only with an Image does coverage know what refers to a function. */
    ToyKernel withImage() {
        TOOLS.run(build.directory(), "objcopy", "--add-symbol", "_text=.text:0", "vmlinux");
        TOOLS.run(build.directory(), "objcopy", "-O", "binary", "-R", ".note*", "vmlinux", "Image");
        return this;
    }

    /** The instructions of the lines whose comment has one of these words. */
    BitSet ran(String... marks) {
        BitSet executed = new BitSet();
        LineTable table = LineTable.of(build, tools);
        files.forEach((path, text) -> {
            List<String> lines = text.lines().toList();
            IntStream.rangeClosed(1, lines.size())
                    .filter(line -> lines.get(line - 1).matches(".*//.*\\b(" + String.join("|", marks) + ")\\b.*"))
                    .forEach(line -> table.instructions(path, line, line).forEach(executed::set));
        });
        return executed;
    }

    PatchCoverage coverage(List<Series.FileChange> changes, String... settings) {
        Series series = new Series("test", Overlay.NONE, List.of(), changes);
        return PatchCoverage.of(build.directory(), series, build, tools, List.of(settings));
    }

    /** The series that adds the lines from each "// {+" to the next "+}", and those with "// +". */
    List<Series.FileChange> additions() {
        List<Series.FileChange> changes = new ArrayList<>();
        new TreeMap<>(files).forEach((path, text) -> {
            List<String> before = new ArrayList<>();
            List<Series.Hunk> hunks = new ArrayList<>();
            boolean block = false;
            int number = 0;
            for (String line : text.lines().toList()) {
                number++;
                block |= line.contains("// {+");
                if (!block && !line.contains("// +")) {
                    before.add(line);
                } else if (!hunks.isEmpty() && hunks.getLast().newLast() == number - 1) {
                    Series.Hunk last = hunks.removeLast();
                    hunks.add(new Series.Hunk(before.size(), 0, last.newStart(), last.newCount() + 1));
                } else {
                    hunks.add(new Series.Hunk(before.size(), 0, number, 1));
                }
                block &= !line.contains("+}");
            }
            if (!hunks.isEmpty()) {
                changes.add(new Series.FileChange(path, String.join("\n", before), text, /* onDisk= */ text, hunks));
            }
        });
        return changes;
    }
}
