using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Log;

namespace ActorBroker.WebConsole.Tests.Api;

/// <summary>Compares searches with an oracle that knows what each record means, and so never parses one.</summary>
[Collection(ConsoleFixture.Name)]
public sealed class GeneratedSearchTests(ConsoleFixture fixture)
{
    private const int Records = 400, Searches = 60, Partitions = 2, Minutes = 200;
    private static readonly DateTimeOffset Begin = DateTimeOffset.UtcNow.Date.AddDays(-2);

    /// <summary>The spellings of each word. No word is a part of another, or of anything else in a record.</summary>
    private static readonly string[][] Words =
    [
        ["München", "MÜNCHEN", "münchen"], ["Munchen"], ["Москва", "МОСКВА", "москва"], ["ΟΔΟΣ", "οδος", "Οδοσ"], ["Straße", "STRASSE"],
        ["İzmir", "izmir", "IZMIR"], ["東京"], ["𐐀𐐁", "𐐨𐐩"], ["ȺȺȺ", "ⱥⱥⱥ"], ["🙂"], ["+4912"], ["and/or", "AND/OR"], ["say \"no\""],
        [@"C:\new", @"c:\NEW"], ["tea, milk"], ["tea,milk"], ["nut\tcake"],
        ["Caf\u00e9", "Cafe\u0301", "CAF\u00c9", "CAFE\u0301"], ["Vi\u1ec7t", "Vie\u0323\u0302t", "VI\u00ca\u0323T"],
        ["\ud55c", "\u1112\u1161\u11ab"], ["\u30ac", "\u30ab\u3099"],
    ];

    private static readonly string[] Codes = ["01234", "1234", "12e3", "12000", "1234.0"];
    private static readonly BigInteger FirstId = BigInteger.Pow(10, 32);

    [Theory]
    [InlineData(1, CompressionCodec.None)]
    [InlineData(2, CompressionCodec.None)]
    [InlineData(3, CompressionCodec.Lz4)]
    public async Task Search_finds_every_match_and_nothing_else(int seed, CompressionCodec codec)
    {
        var (cluster, topic, random) = (await fixture.UnsecuredAsync(), $"generated-{seed}", new Random(seed));
        Meaning[] records = [.. Enumerable.Range(0, Records).Select(number => MeaningOf(number, random))];
        await cluster.CreateAsync(topic, Partitions);
        await using var producer =
            cluster.Client.CreateProducer<byte[], byte[]>(new() { Compression = codec, BatchBytes = 1024 * seed * seed });
        await Task.WhenAll(records.Select(record => producer.SendAsync(Render(topic, record, random))).ToArray());

        for (var i = 0; i < Searches; i++)
        {
            var (query, isMatch) = SearchOf(random);
            List<int> found = [];
            for (object? next = query; next is not null;)
            {
                var (page, end) = await cluster.Api.SearchAsync(topic, next);
                found.AddRange(page.Select(record => ((int)record["offset"]! * Partitions) + (int)record["partition"]!));
                next = end["next"];
            }

            int[] wanted = [.. records.Where(isMatch).Select(record => record.Number)];
            Assert.True(
                wanted.SequenceEqual(found.Order()),
                $"{JsonSerializer.Serialize(query)} found {found.Count} of {wanted.Length}, missed "
                    + $"[{string.Join(' ', wanted.Except(found))}] and added [{string.Join(' ', found.Except(wanted))}]");
        }
    }

    private static T Pick<T>(Random random, T[] items) => items[random.Next(items.Length)];

    private static Meaning MeaningOf(int number, Random random) => new(
        number,
        Minute: random.Next(10) == 0 ? random.Next(Minutes) : number * Minutes / Records,
        Pick(random, [Shape.Json, Shape.Json, Shape.Json, Shape.JsonInJson, Shape.Text, Shape.Tombstone]),
        Pick(random, Words), Pick(random, Codes), FirstId + random.Next(3), HasWindowKey: random.Next(20) == 0);

    private static ProducerRecord<byte[], byte[]> Render(string topic, Meaning record, Random random)
    {
        var (word, space, padding) = (Pick(random, record.Word), Pick(random, ["", " ", "\n  "]), new string('.', random.Next(40)));
        var json = $$"""{{{space}}"name":{{space}}{{Quoted(word, random)}},{{space}}"code":"{{record.Code}}","id":{{record.Id}} }""";
        var value = record.Shape switch
        {
            Shape.Json => json,
            Shape.JsonInJson => $$"""{"inner":{{Quoted(json, random)}}}""",
            Shape.Text => $"{Pick(random, ["", "[INFO] "])}{padding}{word}{padding[..(padding.Length / 2)]}",
            _ => null,
        };
        var window = new byte[2 * sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(window, 1_767_225_600_000);
        BinaryPrimitives.WriteInt64BigEndian(window.AsSpan(sizeof(long)), 1_767_225_660_000);
        return new(topic, [(byte)'k', .. record.HasWindowKey ? window : []], value is null ? null : Encoding.UTF8.GetBytes(value))
        {
            Partition = record.Number % Partitions,
            Timestamp = Begin.AddMinutes(record.Minute),
        };
    }

    /// <summary>A JSON string, as one of several serializers might write it.</summary>
    private static string Quoted(string text, Random random)
    {
        var (escapesAll, format) = (random.Next(3) == 0, Pick(random, ["x4", "X4"]));
        return $"\"{string.Concat(text.Select(letter => letter switch
        {
            _ when escapesAll && !char.IsAsciiLetterOrDigit(letter) => $"\\u{((int)letter).ToString(format, CultureInfo.InvariantCulture)}",
            '"' or '\\' => $"\\{letter}",
            '/' when random.Next(2) == 0 => @"\/",
            '\t' => @"\t",
            '\n' => @"\n",
            _ => $"{letter}",
        }))}\"";
    }

    private static (Dictionary<string, object?> Query, Func<Meaning, bool> IsMatch) SearchOf(Random random)
    {
        var (word, code, id) = (Pick(random, Words), Pick(random, Codes), FirstId + random.Next(3));
        var spelling = Pick(random, word);
        var (field, text, isMatch) = Pick<(string, string?, Func<Meaning, bool>)>(random,
        [
            ("text", null, _ => true),
            ("text", spelling, each => each.Word == word && each.Shape != Shape.Tombstone),
            ("text", spelling, each => each.Word == word && each.Shape != Shape.Tombstone),
            ("text", $"{{ \"name\" : \"{spelling.Replace("\"", "\\\"", StringComparison.Ordinal)}\" ,", IsJsonWithWord),
            ("text", "2026-01-01t00:01", each => each.HasWindowKey),
            ("where", $"name ~ '{spelling}'", IsJsonWithWord),
            ("where", $"$value ~ '{spelling}'", each => each.Word == word && each.Shape != Shape.Tombstone),
            ("where", $"code = {code}", each => each.Shape == Shape.Json && each.Code == code),
            ("where", $"id = {id}", each => each.Shape == Shape.Json && each.Id == id),
            ("where", $"id > {id}.0", each => each.Shape == Shape.Json && each.Id > id),
            ("where", "$value = null", each => each.Shape == Shape.Tombstone),
        ]);
        var since = random.Next(2) == 0 ? random.Next(Minutes) : (int?)null;
        var until = random.Next(2) == 0 ? random.Next(since ?? 0, Minutes) : (int?)null;
        Dictionary<string, object?> query = new()
        {
            [field] = text,
            ["since"] = TimeOf(since),
            ["until"] = TimeOf(until),
            ["order"] = Pick(random, ["newest", "oldest"]),
            ["limit"] = Pick(random, [30, 500]),
            ["workBytes"] = Pick(random, [4000, ByteSizes.GiB]),
        };
        return (query, each => isMatch(each) && !(each.Minute < since) && !(each.Minute >= until));

        bool IsJsonWithWord(Meaning each) => each.Word == word && each.Shape == Shape.Json;

        static DateTimeOffset? TimeOf(int? minute) => minute is null ? null : Begin.AddMinutes(minute.Value);
    }

    private enum Shape
    {
        Json,
        JsonInJson,
        Text,
        Tombstone,
    }

    private sealed record Meaning(int Number, int Minute, Shape Shape, string[] Word, string Code, BigInteger Id, bool HasWindowKey);
}
