package dev.pagetwin.checker.spark;

import com.esotericsoftware.kryo.Kryo;
import com.esotericsoftware.kryo.Serializer;
import com.esotericsoftware.kryo.io.Input;
import com.esotericsoftware.kryo.io.Output;
import dev.pagetwin.checker.model.explore.engine.Slice;
import org.apache.spark.serializer.KryoRegistrator;

/** Serialises long arrays verbatim, because state keys may be hashes, which do not compress. */
public final class WordSerializers implements KryoRegistrator {
    @Override
    public void registerClasses(Kryo kryo) {
        kryo.register(long[].class, new Plain());
        kryo.register(long[][].class);
        kryo.register(byte[][].class);
        kryo.register(long[][][].class);
        kryo.register(int[].class);
        kryo.register(Slice.class);
    }

    private static final class Plain extends Serializer<long[]> {
        Plain() {
            super(false, true);
        }

        @Override
        public void write(Kryo kryo, Output out, long[] words) {
            out.writeInt(words.length, true);
            out.writeLongs(words);
        }

        @Override
        public long[] read(Kryo kryo, Input in, Class<long[]> type) {
            return in.readLongs(in.readInt(true));
        }
    }
}
