package dev.pagetwin.checker.kernel.vm;

import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Goes back by booting again and repeating the requests. */
final class RebootingVm implements Vm {
    private final VmConfig config;
    private final List<Function<Guest, Trace>> requests = new ArrayList<>();
    private Guest guest;
    private int saved;

    RebootingVm(VmConfig config) {
        this.config = config;
        this.guest = Guest.boot(config);
    }

    @Override
    public Trace bootTrace() {
        return guest.bootTrace();
    }

    @Override
    public int pageSize() {
        return guest.pageSize();
    }

    @Override
    public void reset() {
        saved = 0;
        restore();
    }

    @Override
    public void save() {
        saved = requests.size();
    }

    @Override
    public void restore() {
        if (requests.size() > saved) {
            requests.subList(saved, requests.size()).clear();
            guest.close();
            guest = Guest.boot(config);
            requests.forEach(request -> request.apply(guest));
        }
    }

    @Override
    public Trace run(Program program, boolean profile) {
        return send(to -> to.run(program, profile));
    }

    @Override
    public Trace settle() {
        return send(Guest::settle);
    }

    @Override
    public Trace read(String path) {
        return send(to -> to.read(path));
    }

    private Trace send(Function<Guest, Trace> request) {
        requests.add(request);
        return request.apply(guest);
    }

    @Override
    public String slowBecause() {
        return "QEMU has no snapshots";
    }

    @Override
    public void close() {
        guest.close();
    }
}
