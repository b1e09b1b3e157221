package io.matriarch.postgres.timeline;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/** Consecutive pages of one WAL segment, and the complete records in them. */
final class WalPages {
  // Offsets in XLogPageHeaderData and XLogLongPageHeaderData.
  private static final int PAGE_FLAGS = 2;
  private static final int PAGE_ADDRESS = 8;
  private static final int PAGE_REMAINDER = 16;
  private static final int PAGE_SIZE = 36;
  private static final int SHORT_HEADER = 24;
  static final int LONG_HEADER = 40;
  private static final int HAS_LONG_HEADER = 2;
  // Offsets in XLogRecord.
  private static final int RECORD_INFO = 16;
  private static final int RECORD_MANAGER = 17;
  private static final int RECORD_CRC = 20;
  private static final int RECORD_HEADER = 24;
  private static final int PAGES_BEFORE = 7;
  private static final int PAGES_AFTER = 2;

  private final long from;
  private final int pageBytes;
  private final ByteBuffer bytes;

  /**
   * A record whose checksum is right.
   *
   * @param start LSN of its first byte
   * @param end LSN behind its last byte
   */
  record WalRecord(long start, long end, int crc, boolean checkpoint) {}

  private WalPages(long from, int pageBytes, byte[] bytes) {
    this.from = from;
    this.pageBytes = pageBytes;
    this.bytes = wrap(bytes);
  }

  /**
   * The pages of a segment around an LSN, or around the last page before it that was written: a
   * segment switch leaves the rest empty. Empty if the file holds another segment's former content.
   */
  static Optional<WalPages> read(Path segment, long segmentBytes, long lsn) throws IOException {
    long first = lsn - lsn % segmentBytes;
    try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "r")) {
      ByteBuffer header = wrap(read(file, 0, LONG_HEADER));
      int size = header.getInt(PAGE_SIZE);
      if (header.getLong(PAGE_ADDRESS) != first || Integer.bitCount(size) != 1) {
        return Optional.empty();
      }
      long page = (lsn - first) / size * size;
      while (page > 0
          && wrap(read(file, page, SHORT_HEADER)).getLong(PAGE_ADDRESS) != first + page) {
        page -= size;
      }
      long begin = Math.max(0, page - (long) PAGES_BEFORE * size);
      long end = Math.min(segmentBytes, page + (1L + PAGES_AFTER) * size);
      return Optional.of(new WalPages(first + begin, size, read(file, begin, (int) (end - begin))));
    }
  }

  private static byte[] read(RandomAccessFile file, long at, int length) throws IOException {
    byte[] read = new byte[length];
    file.seek(at);
    file.readFully(read);
    return read;
  }

  private static ByteBuffer wrap(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder());
  }

  /** LSN of the first page. */
  long from() {
    return from;
  }

  /** LSN behind the last byte. */
  long to() {
    return from + bytes.limit();
  }

  /** The same pages as another server has them. */
  WalPages with(byte[] other) {
    return new WalPages(from, pageBytes, other);
  }

  /** In order. After a broken record the search goes on with the next page. */
  List<WalRecord> records() {
    List<WalRecord> records = new ArrayList<>();
    int at = 0;
    while (at + SHORT_HEADER < bytes.limit()) {
      if (at % pageBytes == 0) {
        at = firstRecordOn(at);
        continue;
      }
      Optional<WalRecord> record = recordAt(at);
      record.ifPresent(records::add);
      at = record.isPresent() ? (int) aligned(record.get().end() - from) : nextPage(at);
    }
    return records;
  }

  /** The next page if no record begins on this one. */
  private int firstRecordOn(int page) {
    long remainder = Integer.toUnsignedLong(bytes.getInt(page + PAGE_REMAINDER));
    long first = page + headerBytes(page) + aligned(remainder);
    boolean written = bytes.getLong(page + PAGE_ADDRESS) == from + page;
    return written && first < nextPage(page) ? (int) first : nextPage(page);
  }

  private Optional<WalRecord> recordAt(int start) {
    int length = bytes.getInt(start);
    if (length < RECORD_HEADER || length > bytes.limit() - start) {
      return Optional.empty();
    }
    ByteBuffer record = wrap(new byte[length]);
    int at = start;
    while (record.hasRemaining()) {
      if (at % pageBytes == 0) {
        at += at + SHORT_HEADER <= bytes.limit() ? headerBytes(at) : SHORT_HEADER;
      }
      int part = Math.min(record.remaining(), nextPage(at) - at);
      if (at + part > bytes.limit()) {
        return Optional.empty();
      }
      record.put(bytes.slice(at, part));
      at += part;
    }
    CRC32C crc = new CRC32C();
    crc.update(record.slice(RECORD_HEADER, length - RECORD_HEADER));
    crc.update(record.slice(0, RECORD_CRC));
    // Resource manager 0 has the shutdown checkpoint as type 0x00 and the online one as 0x10.
    boolean checkpoint = record.get(RECORD_MANAGER) == 0 && (record.get(RECORD_INFO) & 0xE0) == 0;
    return (int) crc.getValue() == record.getInt(RECORD_CRC)
        ? Optional.of(new WalRecord(from + start, from + at, (int) crc.getValue(), checkpoint))
        : Optional.empty();
  }

  private int headerBytes(int page) {
    return (bytes.getShort(page + PAGE_FLAGS) & HAS_LONG_HEADER) == 0 ? SHORT_HEADER : LONG_HEADER;
  }

  private int nextPage(int at) {
    return at - at % pageBytes + pageBytes;
  }

  private static long aligned(long length) {
    return (length + Long.BYTES - 1) / Long.BYTES * Long.BYTES;
  }
}
