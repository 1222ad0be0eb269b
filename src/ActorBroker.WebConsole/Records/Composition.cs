using System.Buffers;
using System.Collections.Frozen;
using System.Text;

namespace ActorBroker.WebConsole.Records;

/// <summary>Joins letters and the combining marks after them in UTF-8, so that both spellings of é are the same bytes. Bytes that are not
/// UTF-8 are kept.</summary>
/// <remarks>A node runs with invariant globalization, where <see cref="string.Normalize()"/> returns its input.</remarks>
internal static class Composition
{
    /// <summary>A Hangul syllable is numbered by its leading consonant, its vowel and its tail, where tail 0 is none.</summary>
    private const int FirstSyllable = 0xAC00, FirstLead = 0x1100, FirstVowel = 0x1161, NoTail = 0x11A7, Leads = 19, Vowels = 21, Tails = 28;

    private static readonly FrozenDictionary<(int Letter, int Mark), int> Joined = CompositionTable.Rows
        .SelectMany(row => row.Pairs.Chunk(2).Select(pair => KeyValuePair.Create(((int)pair[0], (int)row.Mark), (int)pair[1])))
        .ToFrozenDictionary();

    private static readonly string AllMarks = string.Concat(CompositionTable.Rows.Select(row => row.Mark)
        .Concat(Enumerable.Range(FirstVowel, Vowels).Concat(Enumerable.Range(NoTail + 1, Tails - 1)).Select(code => (char)code)));

    private static readonly SearchValues<char> Marks = SearchValues.Create(AllMarks);
    private static readonly SearchValues<byte> FirstBytes =
        SearchValues.Create([.. AllMarks.Select(mark => Encoding.UTF8.GetBytes([mark])[0])]);

    /// <returns>The text itself if it has no mark. Otherwise the result is valid until the buffer is used again.</returns>
    public static ReadOnlySpan<byte> Compose(ReadOnlySpan<byte> text, ArrayBufferWriter<byte> buffer)
    {
        var at = IndexOfMark(text);
        if (at < 0) return text;

        // A joined character is never longer than its parts.
        var composed = buffer.GetSpan(text.Length);
        var length = 0;
        for (; at >= 0; at = IndexOfMark(text))
        {
            text[..at].CopyTo(composed[length..]);
            length += at;
            Rune.DecodeFromUtf8(text[at..], out var mark, out var markBytes);
            Rune.DecodeLastFromUtf8(composed[..length], out var letter, out var letterBytes);
            var joined = Join(letter.Value, mark.Value);
            if (joined is not null) length -= letterBytes;
            length += new Rune(joined ?? mark.Value).EncodeToUtf8(composed[length..]);
            text = text[(at + markBytes)..];
        }

        text.CopyTo(composed[length..]);
        return composed[..(length + text.Length)];
    }

    /// <summary>False if composing changes no part of the bytes.</summary>
    public static bool HasMark(ReadOnlySpan<byte> bytes) => IndexOfMark(bytes) >= 0;

    private static int IndexOfMark(ReadOnlySpan<byte> text)
    {
        for (var at = 0; text[at..].IndexOfAny(FirstBytes) is >= 0 and var skipped; at++)
        {
            at += skipped;
            Rune.DecodeFromUtf8(text[at..], out var rune, out _);
            if (rune.IsBmp && Marks.Contains((char)rune.Value)) return at;
        }

        return -1;
    }

    private static int? Join(int letter, int mark) => (letter, mark) switch
    {
        ( >= FirstLead and < FirstLead + Leads, >= FirstVowel and < FirstVowel + Vowels) =>
            FirstSyllable + ((((letter - FirstLead) * Vowels) + mark - FirstVowel) * Tails),
        ( >= FirstSyllable and < FirstSyllable + (Leads * Vowels * Tails), > NoTail and < NoTail + Tails)
            when (letter - FirstSyllable) % Tails == 0 => letter + mark - NoTail,
        _ => Joined.TryGetValue((letter, mark), out var joined) ? joined : null,
    };
}
