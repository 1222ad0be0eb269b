using System.Text.Json.Serialization;

namespace ActorBroker.Tables;

/// <summary>The known differences between a table's columns and their source.</summary>
internal sealed class TableAlarms
{
    private const long NoticeMs = 24 * 3600 * 1000;

    /// <summary>Describes the last cell that could not be stored. It lasts while a table in upsert mode has a row with such a
    /// cell.</summary>
    [JsonPropertyName("cells")]
    public string? Cells { get; set; }

    /// <summary>Lasts while rows have their value in a retired column: one that was replaced when its field changed its type.</summary>
    [JsonPropertyName("retired")]
    public string? Retired { get; set; }

    /// <summary>An alarm about rows that no later record can correct. It therefore ends after a day.</summary>
    [JsonPropertyName("notice")]
    public string? Notice { get; set; }

    /// <summary>The time at which the notice was raised, in Unix milliseconds; 0 until the writer calls <c>Stamp</c>.</summary>
    [JsonPropertyName("notice-ms")]
    public long NoticedAtMs { get; set; }

    public void Notify(string text) => (Notice, NoticedAtMs) = (text, 0);

    public bool HasNotice(long nowMs) => Notice is not null && (NoticedAtMs == 0 || nowMs - NoticedAtMs < NoticeMs);

    public void Stamp(long nowMs)
    {
        if (Notice is not null && NoticedAtMs == 0) NoticedAtMs = nowMs;
    }

    public IEnumerable<string?> At(long nowMs, bool withNotice) =>
        [Cells, Retired, withNotice && nowMs - NoticedAtMs < NoticeMs ? Notice : null];
}
