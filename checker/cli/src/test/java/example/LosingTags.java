package example;

/** A user's design that leaks the buffer when saved tags are replaced or removed. */
public class LosingTags extends SlotTags {
    @Override
    protected void free(byte[] tags) {}
}
