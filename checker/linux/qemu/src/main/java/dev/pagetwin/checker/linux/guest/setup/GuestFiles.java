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

/**
 * Builds the initramfs with which a QEMU guest boots, and the ext4 disk images inside it. An initramfs is cached under
 * a hash of its inputs.
 */
record GuestFiles(KernelCache cache) {
    private static final String UUID = "70616765-7477-496e-8000-000000000001";
    /** Options of mke2fs that make its output reproducible. */
    private static final String REPRODUCIBLE_OPTIONS = "-q -F -U " + UUID + " -E root_owner=0:0,hash_seed=" + UUID;

    /**
     * How much of the work disk's image is stored. The ext4 features that {@link #archiveWithWorkDisk} selects put all
     * metadata into this first part, so the empty rest can be left out.
     */
    private static final int WORK_DISK_METADATA_BYTES = 1 << 20;

    /**
     * Returns the path of an initramfs for running tests. If the host lacks mke2fs, the initramfs has no disk images,
     * and the guest cannot test files on disk.
     *
     * @param executor pagetwin's program that runs the tests in the guest. It becomes {@code /init}
     * @param modules the directory with the kernel modules to include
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

    /**
     * Starts an initramfs archive for running a user's own program in the guest. The archive holds the <em>work
     * disk</em>, an empty ext4 image that becomes the program's working directory. If the host lacks mke2fs, the image
     * is left out, and the guest uses a tmpfs instead.
     */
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
     * Runs mke2fs in the directory {@code work}, and returns the path of the image. {@code image} is the file name that
     * occurs in {@code arguments}. A fixed time, UUID and hash seed give the same bytes every time.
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
