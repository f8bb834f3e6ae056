package dev.pagetwin.checker.linux.guest.vm;

import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The ext4 images in a guest's initramfs. They have no journal, whose thread would run at any time. */
public enum Disk {
    ORDINARY("disk.img", 4096),
    /** A file system with 64K blocks, which Linux 6.12 mounts only if its pages are as large. */
    LARGE_BLOCKS("large-blocks.img", 65536);

    private final String image;
    private final int blockSize;

    Disk(String image, int blockSize) {
        this.image = image;
        this.blockSize = blockSize;
    }

    public String image() {
        return image;
    }

    public String arguments() {
        return "-t ext4 -O none,extent,filetype,large_file -b " + blockSize + " -N 16 -m 0 " + image + " 7M";
    }

    /** A text for cache keys, which changes whenever the arguments of an image do. */
    public static String description() {
        return Stream.of(values()).map(Disk::arguments).collect(Collectors.joining());
    }
}
