using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Columnar;

/// <summary>One column's values in memory, in slots of 64 bits. A slot that was never set is null.</summary>
/// <remarks>A slot holds an integer, days or microseconds, the bits of a double, a handle of the arena, or a list's range of element
/// slots. A struct's fields share its slot numbers. Widening a column's type, such as from int to long, does not change how its values are
/// stored, so a batch can span schema changes.</remarks>
internal sealed class ColumnVector(Column column, ByteArena arena)
{
    /// <summary>Pages are allocated on first use, so a column that arrives late costs nothing for the rows before it.</summary>
    public const int PageLength = PageSlots + (PageSlots / 64);
    private const int PageBits = 9, PageSlots = 1 << PageBits;
    private long[]?[] _pages = [];

    public int Id => column.Id;

    public string Name => column.Name;

    public string Source => column.Source;

    public byte[] Utf8Source { get; private set; } = Encoding.UTF8.GetBytes(column.Source);

    public DataType Type { get; set; } = column.Type;

    public DataKind Kind => Type.Kind;

    public List<ColumnVector> Children { get; } = [.. column.Children.Select(child => new ColumnVector(child, arena))];

    /// <summary>The element slots that a list has used.</summary>
    public int ElementCount { get; set; }

    /// <summary>The column whose field followed this one's in the last JSON record.</summary>
    public ColumnVector? Successor { get; set; }

    public long this[int slot] => _pages[slot >> PageBits]![slot & (PageSlots - 1)];

    public Column ToColumn() => column with { Type = Type, Children = [.. Children.Select(child => child.ToColumn())] };

    public void Rename(string name, string source) =>
        (column, Utf8Source) = (column with { Name = name, Source = source }, Encoding.UTF8.GetBytes(source));

    /// <summary>The path from a child of this column down to each scalar, in Parquet's order.</summary>
    public IEnumerable<ColumnVector[]> Leaves() => Children.SelectMany(child =>
        child.Children.Count == 0 ? [[child]] : child.Leaves().Select(ColumnVector[] (rest) => [child, .. rest]));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Has(int slot) =>
        slot >> PageBits < _pages.Length && _pages[slot >> PageBits] is { } page && (page[MaskOf(slot)] & (1L << slot)) != 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Set(int slot, long value)
    {
        var number = slot >> PageBits;
        var page = (number < _pages.Length ? _pages[number] : null) ?? AddPage(number);
        page[slot & (PageSlots - 1)] = value;
        page[MaskOf(slot)] |= 1L << slot;
    }

    public void Clear(int slot)
    {
        if (Has(slot)) _pages[slot >> PageBits]![MaskOf(slot)] &= ~(1L << slot);
    }

    public double DoubleAt(int slot) => BitConverter.Int64BitsToDouble(this[slot]);

    public void SetDouble(int slot, double value) => Set(slot, BitConverter.DoubleToInt64Bits(value));

    public ReadOnlyMemory<byte> BytesAt(int slot) => arena[this[slot]];

    public Span<byte> Allocate(int slot, int length)
    {
        var bytes = arena.Allocate(length, out var handle);
        Set(slot, handle);
        return bytes;
    }

    public void Shorten(int slot, int byBytes) => Set(slot, this[slot] - byBytes);

    public void SetBytes(int slot, ReadOnlySpan<byte> value) => value.CopyTo(Allocate(slot, value.Length));

    public void SetText(int slot, string text)
    {
        if (Ascii.IsValid(text)) Ascii.FromUtf16(text, Allocate(slot, text.Length), out _);
        else Encoding.UTF8.GetBytes(text, Allocate(slot, Encoding.UTF8.GetByteCount(text)));
    }

    public void SetUuid(int slot, Guid value) => value.TryWriteBytes(Allocate(slot, 16));

    public Int128 UnscaledAt(int slot) => MemoryMarshal.Read<Int128>(BytesAt(slot).Span);

    public void SetUnscaled(int slot, Int128 value) => MemoryMarshal.Write(Allocate(slot, 16), value);

    public (int Start, int Count) RangeAt(int slot) => ((int)(this[slot] >> 32), (int)this[slot]);

    public void SetRange(int slot, int start, int count) => Set(slot, ((long)start << 32) | (uint)count);

    /// <returns>The slot of the list's first element.</returns>
    public int AddList(int slot, int count)
    {
        SetRange(slot, ElementCount, count);
        ElementCount += count;
        return ElementCount - count;
    }

    /// <param name="from">This column, in this or another batch.</param>
    public void Copy(int slot, ColumnVector from, int fromSlot)
    {
        if (!from.Has(fromSlot))
        {
            Clear(slot);
        }
        else if (Kind == DataKind.Row)
        {
            Set(slot, 0);
            for (var i = 0; i < Children.Count; i++) Children[i].Copy(slot, from.Children[i], fromSlot);
        }
        else if (from != this && Kind == DataKind.Array)
        {
            var (start, count) = from.RangeAt(fromSlot);
            var first = AddList(slot, count);
            for (var i = 0; i < count; i++) Children[0].Copy(first + i, from.Children[0], start + i);
        }
        else if (from != this && Kind is DataKind.String or DataKind.Bytes or DataKind.Uuid or DataKind.Decimal)
        {
            SetBytes(slot, from.BytesAt(fromSlot).Span);
        }
        else
        {
            Set(slot, from[fromSlot]);
        }
    }

    /// <summary>Returns the index, within the page, of the word with the slot's non-null bit. These words come after the page's
    /// values.</summary>
    private static int MaskOf(int slot) => PageSlots + ((slot & (PageSlots - 1)) >> 6);

    private long[] AddPage(int number)
    {
        if (number >= _pages.Length) Array.Resize(ref _pages, (number + 1) * 2);
        return _pages[number] = arena.AllocatePage();
    }
}
