package dev.pagetwin.checker.linux.setup;

import dev.pagetwin.checker.common.host.AtomicFile;
import dev.pagetwin.checker.common.host.Checksums;
import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.vm.Disk;
import dev.pagetwin.checker.linux.vm.Protocol;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds the QEMU plugin, the executor and the initramfs. Each is cached under a hash of its inputs, and made again if
 * damaged.
 */
record GuestFiles(KernelCache cache) {
    private static final Pattern INCLUDED = Pattern.compile("(?<=#include \")[^\"]+");
    private static final String UUID = "70616765-7477-496e-8000-000000000001";
    private static final String IDENTITY = "-q -F -U " + UUID + " -E root_owner=0:0,hash_seed=" + UUID;

    Path plugin() {
        Path plugin = path("plugin");
        if (!Checksums.intact(plugin)) {
            if (Subprocess.onPath("cc") == null) {
                throw new SetupException(HostPackages.advice(List.of("cc")));
            }
            Compiler.compile("cc", List.of("-O2", "-shared", "-fPIC"), sources("plugin"), plugin, cache.scratch());
        }
        return plugin;
    }

    Path executor(Supplier<Toolchain> tools) {
        Path executor = path("executor");
        if (!Checksums.intact(executor)) {
            Compiler.compile(
                    tools.get().prefix() + "gcc", Compiler.OPTIONS, sources("executor"), executor, cache.scratch());
        }
        return executor;
    }

    /** Where a compiled program is cached. */
    Path path(String program) {
        return file(program + "-" + Digest.of(sources(program).toString()) + (program.equals("plugin") ? ".so" : ""));
    }

    /** By name: a program's C file, all that it includes, and the C file beside each such header. */
    private static SortedMap<String, String> sources(String program) {
        SortedMap<String, String> sources = new TreeMap<>(Map.of("protocol.h", Protocol.header()));
        addSource("/" + program + "/", program + ".c", sources);
        return sources;
    }

    private static void addSource(String directory, String name, Map<String, String> sources) {
        if (!sources.containsKey(name) && GuestFiles.class.getResource(directory + name) != null) {
            String text = Resource.text(GuestFiles.class, directory + name);
            sources.put(name, text);
            INCLUDED.matcher(text).results().forEach(header -> addSource(directory, header.group(), sources));
            addSource(directory, name.replace(".h", ".c"), sources);
        }
    }

    /** Without mke2fs it has no disk image, and the guest then reports files on disk as a missing feature. */
    Path initramfs(Path executor, Path modules) {
        try {
            Map<String, byte[]> members = new LinkedHashMap<>();
            Modules.loadOrder(modules)
                    .forEach(module -> members.put(members.size() + ".ko", Directories.bytes(module)));
            members.put("init", Directories.bytes(executor));
            Path mke2fs = mke2fs();
            List<String> digests = members.values().stream().map(Digest::of).toList();
            Path initramfs =
                    file("initramfs-" + Digest.of(digests.toString(), mke2fs == null ? "" : Disk.description()));
            if (!Checksums.intact(initramfs)) {
                Cpio archive = new Cpio();
                members.forEach(archive::file);
                if (mke2fs != null) {
                    for (Disk disk : Disk.values()) {
                        Directories.beside(
                                cache.scratch(),
                                work -> archive.file(
                                        disk.image(),
                                        Files.readAllBytes(make(disk.image(), disk.arguments(), mke2fs, work))));
                    }
                }
                AtomicFile.write(initramfs, archive.end());
                Checksums.record(initramfs);
            }
            return initramfs;
        } catch (IOException e) {
            throw Directories.failed(cache.root(), e);
        }
    }

    /** With these features all metadata is in the first megabyte. Without mke2fs the guest takes a tmpfs. */
    Cpio workDisk() {
        Cpio archive = new Cpio();
        String arguments =
                "-t ext4 -O none,extent,filetype,large_file,flex_bg,sparse_super2 -b 4096 -I 256 -N 2048 -m 0 disk "
                        + Protocol.COMMAND_DISK_MEGABYTES + "M";
        Optional.ofNullable(mke2fs())
                .ifPresent(mke2fs -> Directories.beside(cache.scratch(), work -> {
                    try (InputStream disk = Files.newInputStream(make("disk", arguments, mke2fs, work))) {
                        archive.file(Protocol.COMMAND_DISK, disk.readNBytes(1 << 20));
                    }
                }));
        return archive;
    }

    private static @Nullable Path mke2fs() {
        Path system = Path.of("/sbin/mke2fs");
        return Files.isExecutable(system) ? system : Subprocess.onPath("mke2fs");
    }

    /** A fixed time, UUID and hash seed give the same bytes every time. */
    private static Path make(String image, String arguments, Path mke2fs, Path work) {
        List<String> command = new ArrayList<>(List.of(mke2fs.toString()));
        command.addAll(List.of((IDENTITY + " " + arguments).split(" ")));
        new Subprocess(command)
                .with("E2FSPROGS_FAKE_TIME", "1700000000")
                .in(work)
                .run(work, Duration.ofMinutes(5))
                .orThrow(mke2fs + ": ");
        return work.resolve(image);
    }

    private Path file(String name) {
        return cache.root().resolve("guest").resolve(name);
    }
}
