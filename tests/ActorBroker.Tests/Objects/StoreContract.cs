using ActorBroker.Objects;

namespace ActorBroker.Tests.Objects;

/// <summary>The contract that every object store must meet.</summary>
internal static class StoreContract
{
    /// <param name="store">Empty.</param>
    public static async Task VerifyAsync(IObjectStore store)
    {
        await VerifyContentAsync(store);
        await VerifyListingsAsync(store);
        foreach (var name in (string[])["", "/a", "../a", "a/../../b", "a//b", "a/", "a\\b", "a\nb"])
        {
            await Assert.ThrowsAsync<ArgumentException>(() => store.PutAsync(name, new byte[1], default));
            await Assert.ThrowsAsync<ArgumentException>(() => store.ReadAllAsync(name, 1, default));
            await Assert.ThrowsAsync<ArgumentException>(() => store.DeleteAsync([name], default));
        }
    }

    public static async Task<ObjectStoreError> ErrorOfAsync(Task request) =>
        (await Assert.ThrowsAsync<ObjectStoreException>(() => request)).Error;

    public static byte[] Noise(int length)
    {
        var bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        return bytes;
    }

    private static async Task VerifyContentAsync(IObjectStore store)
    {
        const string Name = "dt=1/orders@1 ü+%41";
        var (bytes, part) = (Noise(9 << 20), new byte[100]);
        using var content = new MemoryStream(bytes) { Position = 7 };
        await store.PutAsync(Name, Array.Empty<byte>(), default);
        Assert.Empty(await store.ReadAllAsync(Name, 0, default));
        await store.PutAsync(Name, content, default);

        Assert.True(content.CanRead);
        Assert.Equal(Name, Assert.Single(await store.ListAsync("", default).ToListAsync()).Name);
        Assert.Equal(bytes.Length, (await store.StatAsync(Name, default))!.Length);
        Assert.True((await store.ReadAllAsync(Name, bytes.Length, default)).AsSpan().SequenceEqual(bytes));
        Assert.Equal(100, await store.ReadAsync(Name, 5000, part, default));
        Assert.Equal(bytes[5000..5100], part);
        Assert.Equal(30, await store.ReadAsync(Name, bytes.Length - 30, part, default));
        Assert.Equal(0, await store.ReadAsync(Name, bytes.Length + 1, part, default));
        Assert.Equal(ObjectStoreError.Damaged, await ErrorOfAsync(store.ReadAllAsync(Name, 1000, default)));
        using var copy = new MemoryStream();
        await store.CopyToAsync(Name, copy, default);
        Assert.True(copy.ToArray().AsSpan().SequenceEqual(bytes));

        await store.DeleteAsync([Name, "never/written"], default);
        Assert.Null(await store.StatAsync(Name, default));
        Assert.Equal(ObjectStoreError.NotFound, await ErrorOfAsync(store.ReadAsync(Name, 0, part, default)));
    }

    private static async Task VerifyListingsAsync(IObjectStore store)
    {
        string[] names = ["t/1/a", "t/1/b/c", "t/10/a", "t/file", "tt/a"];
        await Task.WhenAll(names.Select(name => store.PutAsync(name, new byte[3], default)));

        Assert.Equal(names, await NamesAsync(""));
        Assert.Equal(names[..2], await NamesAsync("t/1"));
        Assert.Empty(await NamesAsync("missing"));
        Assert.Equal(["1", "10"], await store.ListFoldersAsync("t", default));
        await store.DeleteFolderAsync("t/1", default);
        Assert.Equal(names[2..], await NamesAsync(""));

        ValueTask<string[]> NamesAsync(string folder) => store.ListAsync(folder, default).Select(each => each.Name).ToArrayAsync();
    }
}
