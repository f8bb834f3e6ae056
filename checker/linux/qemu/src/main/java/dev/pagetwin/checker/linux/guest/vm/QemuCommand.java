package dev.pagetwin.checker.linux.guest.vm;

import static java.util.Collections.addAll;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

final class QemuCommand {
    private QemuCommand() {}

    static List<String> of(VmConfig guest) {
        VmHost host = guest.host();
        List<String> command = new ArrayList<>();
        command.add(host.qemu().toString());
        addAll(command, "-machine", "virt,gic-version=3,its=off,mte=on,virtualization=on,dtb-randomness=off");
        addAll(command, "-cpu", host.qemuVersion().cpu());

        // The next four options, and dtb-randomness=off above, make the guest deterministic.
        addAll(command, "-accel", "tcg,thread=single");
        addAll(command, "-icount", "shift=0,sleep=off");
        addAll(command, "-seed", "1");
        addAll(command, "-rtc", "base=2026-01-01,clock=vm");

        addAll(command, "-nodefaults", "-no-user-config", "-display", "none", "-no-reboot");
        addAll(command, "-serial", "file:/dev/stderr");
        addAll(command, "-smp", String.valueOf(guest.cpus()));
        addAll(command, "-m", String.valueOf(Protocol.NODES * guest.megabytes()));
        command.addAll(host.options());
        for (int node = 0; node < Protocol.NODES; node++) {
            String cpus = node == 0 ? ",cpus=0-" + (guest.cpus() - 1) : "";
            addAll(command, "-object", "memory-backend-memfd,id=m" + node + ",size=" + guest.megabytes() + "M");
            addAll(command, "-numa", "node,memdev=m" + node + cpus);
        }
        addAll(command, "-plugin", pluginArgument(guest));
        addAll(command, "-kernel", guest.image().toString());
        addAll(command, "-initrd", guest.initramfs().toString());
        addAll(command, "-append", BootParameters.of(guest));
        return command;
    }

    private static String pluginArgument(VmConfig guest) {
        List<String> options = new ArrayList<>();
        options.add("file=" + escape(guest.host().plugin()));
        // This option turns the plugin's monitoring on, even with an empty layout.
        if (guest.isMonitored() || guest.footprints()) {
            options.add("layout=" + guest.layout().pluginOption());
        }
        if (guest.host().qemuVersion().hasFastPaths() && !guest.parameters().contains(VmConfig.NO_FAST_PATHS)) {
            options.add("fastpaths=on");
        }
        if (guest.footprints()) {
            options.add("footprints=on");
        }
        return String.join(",", options);
    }

    static String escape(Path path) {
        return path.toString().replace(",", ",,");
    }
}
