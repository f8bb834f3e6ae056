package dev.pagetwin.checker.design.inspect.copy;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.KryoException;
import com.esotericsoftware.kryo.kryo5.Serializer;
import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/** Saves a {@link ReentrantReadWriteLock} as its hold counts, and each half as a reference to the whole. */
public final class ReadWriteLockSerializer extends Serializer<Object> {
    /** A half has no getter for its whole lock, so it can be saved only after the whole. */
    private final Map<Object, ReentrantReadWriteLock> wholeByHalf = new IdentityHashMap<>();

    public static boolean covers(Class<?> type) {
        return type.getNestHost() == ReentrantReadWriteLock.class;
    }

    void reset() {
        wholeByHalf.clear();
    }

    /** @throws KryoException for a half whose lock was not saved before it */
    @Override
    public void write(Kryo kryo, Output out, Object object) {
        if (object instanceof ReentrantReadWriteLock lock) {
            wholeByHalf.put(lock.writeLock(), lock);
            wholeByHalf.put(lock.readLock(), lock);
            out.writeInt(lock.getWriteHoldCount());
            out.writeInt(lock.getReadHoldCount());
            return;
        }
        ReentrantReadWriteLock whole = wholeByHalf.get(object);
        if (whole == null) {
            // The caller puts "cannot copy" before this message.
            throw new KryoException("a " + object.getClass().getName());
        }
        kryo.writeObject(out, whole);
    }

    @Override
    public Object read(Kryo kryo, Input in, Class<?> type) {
        if (type != ReentrantReadWriteLock.class) {
            ReentrantReadWriteLock whole = kryo.readObject(in, ReentrantReadWriteLock.class);
            return type == ReentrantReadWriteLock.ReadLock.class ? whole.readLock() : whole.writeLock();
        }
        ReentrantReadWriteLock lock = new ReentrantReadWriteLock();
        for (Lock half : List.of(lock.writeLock(), lock.readLock())) {
            for (int holds = in.readInt(); holds > 0; holds--) {
                half.lock();
            }
        }
        return lock;
    }
}
