package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.AtomicFile;
import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.common.host.Checksums;
import dev.pagetwin.checker.linux.guest.vm.Disk;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Builds a guest's initramfs, cached under a hash of its inputs, and the ext4 images inside it. */
record GuestFiles(KernelCache cache) {
    private static final String UUID = "70616765-7477-496e-8000-000000000001";
    private static final String REPRODUCIBLE_OPTIONS = "-q -F -U " + UUID + " -E root_owner=0:0,hash_seed=" + UUID;

    /**
     * The ext4 features of {@link #archiveWithWorkDisk} put all metadata into this first part, so only it is stored.
     */
    private static final int WORK_DISK_METADATA_BYTES = 1 << 20;

    /**
     * If the host lacks mke2fs, there are no disk images, and the guest cannot test files on disk.
     *
     * @throws SetupException if a file cannot be read or written
     */
    Path initramfs(Path executor, Path modules) {
        try {
            Map<String, byte[]> members = new LinkedHashMap<>();
            for (Path module : Modules.loadOrder(modules)) {
                // Modules are named 0.ko, 1.ko and so on, in the order in which they must be loaded.
                members.put(members.size() + ".ko", Directories.readBytes(module));
            }
            members.put("init", Directories.readBytes(executor));
            Path mke2fs = mke2fs();
            List<String> digests = members.values().stream().map(Digest::of).toList();
            String diskOptions = mke2fs == null ? "" : Disk.description();
            String key = Digest.of(digests.toString(), diskOptions);
            Path initramfs = cache.guestDirectory().resolve("initramfs-" + key);
            if (!Checksums.intact(initramfs)) {
                AtomicFile.write(initramfs, pack(members, mke2fs));
                Checksums.record(initramfs);
            }
            return initramfs;
        } catch (IOException e) {
            throw Directories.cannotWrite(cache.root(), e);
        }
    }

    private byte[] pack(Map<String, byte[]> members, @Nullable Path mke2fs) {
        Cpio archive = new Cpio();
        members.forEach(archive::file);
        if (mke2fs != null) {
            for (Disk disk : Disk.values()) {
                Directories.withTemporary(cache.scratch(), work -> {
                    Path image = makeFileSystem(disk.image(), disk.arguments(), mke2fs, work);
                    archive.file(disk.image(), Files.readAllBytes(image));
                });
            }
        }
        return archive.end();
    }

    /** The work disk is the working directory of a user's program. Without mke2fs, the guest uses a tmpfs. */
    Cpio archiveWithWorkDisk() {
        Cpio archive = new Cpio();
        String arguments =
                "-t ext4 -O none,extent,filetype,large_file,flex_bg,sparse_super2 -b 4096 -I 256 -N 2048 -m 0 disk "
                        + Protocol.COMMAND_DISK_MEGABYTES + "M";
        Path mke2fs = mke2fs();
        if (mke2fs != null) {
            Directories.withTemporary(cache.scratch(), work -> {
                try (InputStream disk = Files.newInputStream(makeFileSystem("disk", arguments, mke2fs, work))) {
                    archive.file(Protocol.COMMAND_DISK, disk.readNBytes(WORK_DISK_METADATA_BYTES));
                }
            });
        }
        return archive;
    }

    private static @Nullable Path mke2fs() {
        Path system = Path.of("/sbin/mke2fs");
        return Files.isExecutable(system) ? system : Subprocess.findOnPath("mke2fs");
    }

    /**
     * A fixed time, UUID and hash seed give the same bytes every time. {@code image} must occur in {@code arguments}.
     */
    private static Path makeFileSystem(String image, String arguments, Path mke2fs, Path work) {
        List<String> command = new ArrayList<>(List.of(mke2fs.toString()));
        command.addAll(List.of((REPRODUCIBLE_OPTIONS + " " + arguments).split(" ")));
        new Subprocess(command)
                .withEnvironment("E2FSPROGS_FAKE_TIME", "1700000000")
                .inDirectory(work)
                .run(work, Duration.ofMinutes(5))
                .outputOrThrow(mke2fs + ": ");
        return work.resolve(image);
    }
}
