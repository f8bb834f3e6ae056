package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Errno;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Everything that determines a guest. It has no network, no disk and no access to the host's files.
 *
 * @param megabytes the memory of each of the two NUMA nodes
 * @param parameters further words for the kernel's command line
 * @param changedCode instructions of special interest, numbered as by {@link Trace#instruction}
 * @param settings written in this order; a kernel that refuses one still boots
 */
public record VmConfig(
        VmHost host,
        Path image,
        Path initramfs,
        int megabytes,
        int cpus,
        String parameters,
        BitSet changedCode,
        List<Setting> settings,
        Layout layout)
        implements Vm.Image {
    /**
     * The slab caches that a leak check leaves out, since a correct kernel keeps their objects: until memory is short, until
     * a lazy purge, or in pools of its own. A final star matches any text. All other caches get red zones, which turn their
     * per-CPU caches off, so that their objects are counted exactly.
     */
    public static final List<String> UNCOUNTED_SLABS = List.of(
            "dentry",
            "inode_cache",
            "proc_inode_cache",
            "lsm_inode_cache",
            "buffer_head",
            "extent_status",
            "radix_tree_node",
            "vmap_area",
            "bio-*");

    /** The slab caches that mm uses most, whose free objects are poisoned. */
    public static final List<String> POISONED_SLABS = Stream.concat(
                    Stream.of("8", "16", "32", "64", "96", "128", "192", "256", "512", "1k", "2k")
                            .map(size -> "kmalloc-" + size),
                    Stream.of(
                            "vm_area_struct",
                            "maple_node",
                            "mm_struct",
                            "anon_vma",
                            "anon_vma_chain",
                            "shmem_inode_cache",
                            "hugetlbfs_inode_cache",
                            "numa_policy",
                            "userfaultfd_ctx_cache"))
            .toList();

    /** Turns the monitors off. As a kernel parameter, which the kernel ignores, it is part of each replay command. */
    public static final String NO_MONITORS = "pagetwin.nomonitors";

    /**
     * Makes the plugin record footprints. The kernel does not get this parameter, and so boots exactly as without it.
     */
    private static final String FOOTPRINTS = " pagetwin.footprints";

    /** Leaves QEMU's translator as it is. The kernel does not get this parameter either. */
    static final String NO_FAST_PATHS = "pagetwin.nofastpaths";

    /** The end of RAM is hidden from the kernel, and stands in for the memory of a device. */
    private static final int DEVICE_MEGABYTES = 4;

    static final int RAM_BASE_MEGABYTES = Protocol.RAM_BASE >> 20;

    /** The largest node whose free pages are poisoned. A larger guest has larger pages, and would take too long. */
    private static final int MAX_POISONED_MEGABYTES = 288;

    /** The extra memory in each node, for each value of {@link Arg#RAM}. */
    private static final List<Integer> MORE_MEGABYTES = List.of(0, 96, 448);

    private static final List<String> RAM_PARAMETERS = List.of(
            "",
            "hibernate=nocompress brd.rd_nr=2 brd.rd_size=" + (Protocol.IMAGE_MEGABYTES << 10) + " ",
            "hugepagesz=32M hugepages=20 ");

    private static final String PAGE_POISON = "page_poison=1";
    private static final String CGROUP_MEMORY = "cgroup.memory=";

    /** Only the boot console prints at once. On Linux 7 a thread serves the regular one, after a program has ended. */
    public static final String CONSOLE = "console=null keep_bootcon";

    /** The parameters of every guest. Keep checker/docs/limits.md in step with them. */
    private static final String COMMAND_LINE =
            CONSOLE + " earlycon loglevel=5 printk.time=0 panic=-1 oops=panic nokaslr"
                    + " cryptomgr.notests audit=0 nowatchdog preempt=full numa_balancing=disable zswap.enabled=0 swiotlb=noforce cma=0"
                    + " rootfstype=ramfs transparent_hugepage=madvise rcupdate.rcu_cpu_stall_suppress=1 max_loop=6"
                    + " mitigations=off init_on_alloc=0 hardened_usercopy=off lsm=capability slab_nomerge"
                    + " arm64.nomops kvm-arm.mode=nvhe";

    /** A guest with one CPU, and no parameters, changed instructions or settings. */
    public VmConfig(VmHost host, Path image, Path initramfs, int megabytes) {
        this(host, image, initramfs, megabytes, 1, "", new BitSet(), List.of(), Layout.NONE);
    }

    /** The same guest on another machine, which has its own copies of the files. */
    public VmConfig on(VmHost host, Path image, Path initramfs) {
        return new VmConfig(host, image, initramfs, megabytes, cpus, parameters, changedCode, settings, layout);
    }

    /** Returns this guest with another initramfs, and {@code more} megabytes added to each node. */
    public VmConfig enlarged(Path initramfs, int more) {
        return new VmConfig(host, image, initramfs, megabytes + more, cpus, parameters, changedCode, settings, layout);
    }

    public VmConfig withSettings(List<Setting> settings) {
        return new VmConfig(host, image, initramfs, megabytes, cpus, parameters, changedCode, settings, layout);
    }

    public VmConfig withParameters(String parameters) {
        return new VmConfig(host, image, initramfs, megabytes, cpus, parameters, changedCode, settings, layout);
    }

    public VmConfig withLayout(Layout layout) {
        return new VmConfig(host, image, initramfs, megabytes, cpus, parameters, changedCode, settings, layout);
    }

    public VmConfig withChangedCode(BitSet changedCode) {
        return new VmConfig(host, image, initramfs, megabytes, cpus, parameters, changedCode, settings, layout);
    }

    /** This guest with QEMU's gdb stub on a socket, in a directory of its own. The fast paths would jump past breakpoints. */
    public VmConfig withGdb(Path socket) {
        String device =
                "socket,id=gdb,server=on,wait=off,path=" + socket.toString().replace(",", ",,");
        VmHost listening = new VmHost(
                host.sandbox().writing(Directories.parent(socket)),
                host.qemu(),
                host.qemuVersion(),
                host.plugin(),
                List.of("-chardev", device, "-gdb", "chardev:gdb"),
                host.versions());
        return on(listening, image, initramfs).withParameters(parameters + " " + NO_FAST_PATHS);
    }

    /** This guest with those settings of a program that are decided at boot. */
    public VmConfig forSetup(Call setup) {
        // Poisoning free pages makes a THP several times as costly, so the guest that is slower anyway does it.
        String poison = megabytes <= MAX_POISONED_MEGABYTES ? PAGE_POISON + " " : "";
        String words = (setup.has(Arg.KMEM) ? CGROUP_MEMORY + " " + poison : "")
                + RAM_PARAMETERS.get(setup.get(Arg.RAM))
                + parameters;
        int size = megabytes + MORE_MEGABYTES.get(setup.get(Arg.RAM));
        return new VmConfig(host, image, initramfs, size, setup.get(Arg.CPUS), words, changedCode, settings, layout);
    }

    @Override
    public Vm boot(Call setup) {
        return QemuVm.boot(forSetup(setup));
    }

    @Override
    public Vm.@Nullable Image recording() {
        return layout.missingForFootprints().isEmpty() ? withParameters(parameters + FOOTPRINTS) : null;
    }

    @Override
    public Vm.Image readingState(Supplier<Layout> stockLayout) {
        return layout.equals(Layout.NONE) && monitored() ? withLayout(stockLayout.get()) : this;
    }

    @Override
    public boolean reads(Layout.Part part) {
        return monitored() && layout.missing(part).isEmpty();
    }

    @Override
    public @Nullable String oneCpuBecause() {
        QemuVersion qemu = host.qemuVersion();
        return qemu.repeatsTwoCpus() ? null : "they may not repeat in QEMU " + qemu + ", only in 10.0 and 10.1";
    }

    /** The settings that a kernel did not take at its boot, each with the name of the error. */
    public Map<Setting, String> refusedSettings(Vm vm) {
        Map<Setting, String> refused = new LinkedHashMap<>();
        vm.bootTrace()
                .refusedSettings()
                .forEach((index, result) -> refused.put(settings.get(index), Errno.text(result)));
        return refused;
    }

    /** Whether the plugin reports what the kernel does to page tables and TLBs, and its state after each call. */
    public boolean monitored() {
        return !List.of(parameters.split(" ")).contains(NO_MONITORS);
    }

    /** {@link #command} in the sandbox. */
    public List<String> confinedCommand() {
        return host.sandbox().reading(host.plugin(), image, initramfs).wrap(command());
    }

    /**
     * Returns QEMU's command line. With icount, a fixed seed and no randomness in the device tree, a run is a function
     * of its input.
     */
    public List<String> command() {
        List<String> command = new ArrayList<>(List.of(host.qemu().toString()));
        String options = "-machine virt,gic-version=3,its=off,mte=on,virtualization=on,dtb-randomness=off -cpu "
                + host.qemuVersion().cpu()
                + " -accel tcg,thread=single -icount shift=0,sleep=off -seed 1 -rtc base=2026-01-01,clock=vm"
                + " -nodefaults -no-user-config -display none -no-reboot -serial file:/dev/stderr"
                + " -smp " + cpus + " -m " + Protocol.NODES * megabytes;
        command.addAll(List.of(options.split(" ")));
        command.addAll(host.options());
        for (int node = 0; node < Protocol.NODES; node++) {
            command.addAll(List.of("-object", "memory-backend-memfd,id=m" + node + ",size=" + megabytes + "M"));
            command.addAll(List.of("-numa", "node,memdev=m" + node + (node == 0 ? ",cpus=0-" + (cpus - 1) : "")));
        }
        command.addAll(List.of("-plugin", pluginArgument()));
        command.addAll(List.of("-kernel", image.toString(), "-initrd", initramfs.toString()));
        command.addAll(List.of("-append", kernelCommandLine()));
        return command;
    }

    private String pluginArgument() {
        boolean recording = parameters.endsWith(FOOTPRINTS);
        StringBuilder argument =
                new StringBuilder("file=" + host.plugin().toString().replace(",", ",,"));
        if (monitored() || recording) {
            argument.append(",layout=").append(layout.argument());
        }
        if (host.qemuVersion().hasFastPaths() && !parameters.contains(NO_FAST_PATHS)) {
            argument.append(",fastpaths=on");
        }
        if (recording) {
            argument.append(",footprints=on");
        }
        return argument.toString();
    }

    private String kernelCommandLine() {
        int visible = Protocol.NODES * megabytes - DEVICE_MEGABYTES;
        String memory = " mem=" + visible + "M device_megabyte=" + (RAM_BASE_MEGABYTES + visible);
        // Without F, SLUB writes its poison and red zones, and never looks at them again.
        String slabs = unlessGiven(
                "slub_debug=",
                (parameters.contains(PAGE_POISON) ? "FZP," : "ZP,") + String.join(",", POISONED_SLABS) + ";-,"
                        + String.join(",", UNCOUNTED_SLABS) + ";Z");

        return COMMAND_LINE + unlessGiven(CGROUP_MEMORY, "nokmem") + slabs + memory + " "
                + parameters.replace(FOOTPRINTS, "").replaceAll(" ?" + NO_FAST_PATHS, "");
    }

    /** Returns a default parameter unless the user gave its key. The kernel would combine two values of such a key. */
    private String unlessGiven(String key, String value) {
        return parameters.contains(key) ? "" : " " + key + value;
    }
}
