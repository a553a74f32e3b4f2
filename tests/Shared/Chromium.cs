using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.WebSockets;
using System.Text.Json.Nodes;

namespace Skep.Tests;

/// <summary>A Chromium without a window, driven by its DevTools protocol.</summary>
public sealed class Chromium : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly Process _process;
    private readonly DirectoryInfo _profile;
    private readonly ClientWebSocket _socket = new();
    private readonly SemaphoreSlim _sending = new(1);
    private readonly ConcurrentDictionary<int, TaskCompletionSource<JsonNode>> _calls = new();
    private readonly CancellationTokenSource _end = new();
    private Task _reading = Task.CompletedTask;
    private int _lastCall;

    private Chromium(Process process, DirectoryInfo profile) => (_process, _profile) = (process, profile);

    /// <summary>Where it is installed; null if it is not.</summary>
    public static string? Path { get; } = new[] { "/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome" }.FirstOrDefault(File.Exists);

    public static async Task<Chromium> StartAsync(params string[] options)
    {
        var profile = Directory.CreateTempSubdirectory("skep-chromium-");
        // Root may not use its sandbox, and tests only show it pages of their own.
        string[] arguments = ["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--hide-scrollbars", "--no-first-run", "--disable-extensions", "--disable-background-networking", "--remote-debugging-port=0", $"--user-data-dir={profile.FullName}", .. options, "about:blank"];
        var process = Process.Start(new ProcessStartInfo(Path ?? throw new FileNotFoundException("there is no Chromium"), arguments) { RedirectStandardError = true, RedirectStandardOutput = true })!;
        var browser = new Chromium(process, profile);
        var address = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        process.OutputDataReceived += (_, _) => { };
        process.ErrorDataReceived += (_, line) =>
        {
            if (line.Data?.Split(" on ", 2) is ["DevTools listening", var url])
                address.TrySetResult(url);
        };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        await browser._socket.ConnectAsync(new Uri(await address.Task.WaitAsync(Timeout)), default);
        browser._reading = browser.ReadAsync();
        return browser;
    }

    /// <summary>Opens a page in a tab of its own.</summary>
    public async Task<BrowserPage> OpenAsync(Uri address, int width = 1280, int height = 800, bool isDark = false, bool isPhone = false, double scale = 1)
    {
        var target = (await CallAsync("Target.createTarget", new() { ["url"] = "about:blank" }))["targetId"]!.GetValue<string>();
        var session = (await CallAsync("Target.attachToTarget", new() { ["targetId"] = target, ["flatten"] = true }))["sessionId"]!.GetValue<string>();
        var page = new BrowserPage(this, session);
        await CallAsync("Emulation.setDeviceMetricsOverride", new() { ["width"] = width, ["height"] = height, ["deviceScaleFactor"] = scale, ["mobile"] = isPhone }, session);
        await CallAsync("Emulation.setEmulatedMedia", new() { ["features"] = new JsonArray(new JsonObject { ["name"] = "prefers-color-scheme", ["value"] = isDark ? "dark" : "light" }) }, session);
        await CallAsync("Page.navigate", new() { ["url"] = address.ToString() }, session);
        return page;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        await _reading;
        _socket.Dispose();
        _process.Dispose();
        _sending.Dispose();
        _end.Dispose();
        _profile.Delete(recursive: true);
    }

    internal async Task<JsonNode> CallAsync(string method, JsonObject parameters, string? session = null)
    {
        var id = Interlocked.Increment(ref _lastCall);
        var answer = _calls[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var message = new JsonObject { ["id"] = id, ["method"] = method, ["params"] = parameters };
        if (session is not null)
            message["sessionId"] = session;
        await _sending.WaitAsync();
        try
        {
            await _socket.SendAsync(System.Text.Encoding.UTF8.GetBytes(message.ToJsonString()), WebSocketMessageType.Text, endOfMessage: true, default);
        }
        finally
        {
            _sending.Release();
        }
        var result = await answer.Task.WaitAsync(Timeout);
        return result["error"] is { } error ? throw new InvalidOperationException($"{method}: {error["message"]}") : result["result"]!;
    }

    private async Task ReadAsync()
    {
        var buffer = new byte[1 << 16];
        using var message = new MemoryStream();
        try
        {
            while (true)
            {
                var part = await _socket.ReceiveAsync(buffer, _end.Token);
                message.Write(buffer, 0, part.Count);
                if (!part.EndOfMessage)
                    continue;
                var answer = JsonNode.Parse(message.GetBuffer().AsSpan(0, (int)message.Length))!;
                message.SetLength(0);
                if (answer["id"]?.GetValue<int>() is { } id && _calls.TryRemove(id, out var call))
                    call.SetResult(answer);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or WebSocketException)
        {
            foreach (var call in _calls.Values)
                call.TrySetException(new IOException("Chromium has ended"));
        }
    }
}

/// <summary>A tab of the browser.</summary>
public sealed class BrowserPage(Chromium browser, string session)
{
    /// <summary>Runs JavaScript and returns its result as text. Promises are awaited.</summary>
    public async Task<string> EvaluateAsync(string script)
    {
        var answer = await browser.CallAsync("Runtime.evaluate", new() { ["expression"] = script, ["awaitPromise"] = true, ["returnByValue"] = true }, session);
        return answer["exceptionDetails"] is { } failure ? throw new InvalidOperationException($"{script}: {failure["exception"]?["description"] ?? failure["text"]}") : answer["result"]?["value"]?.ToString() ?? "";
    }

    /// <summary>What a person reads there.</summary>
    public Task<string> TextAsync() => EvaluateAsync("document.body?.innerText ?? ''");

    /// <summary>Presses a key, like "/" or "Enter", or types a text.</summary>
    public async Task TypeAsync(string text)
    {
        if (text is "Enter" or "Escape" or "ArrowDown" or "ArrowUp")
        {
            var code = text switch { "Enter" => 13, "Escape" => 27, "ArrowUp" => 38, _ => 40 };
            foreach (var type in new[] { "keyDown", "keyUp" })
                await browser.CallAsync("Input.dispatchKeyEvent", new() { ["type"] = type, ["key"] = text, ["code"] = text, ["windowsVirtualKeyCode"] = code, ["text"] = text == "Enter" && type == "keyDown" ? "\r" : "" }, session);
            return;
        }
        foreach (var letter in text.Select(letter => letter.ToString(CultureInfo.InvariantCulture)))
        {
            await browser.CallAsync("Input.dispatchKeyEvent", new() { ["type"] = "keyDown", ["key"] = letter, ["text"] = letter }, session);
            await browser.CallAsync("Input.dispatchKeyEvent", new() { ["type"] = "keyUp", ["key"] = letter }, session);
        }
    }

    /// <summary>The megabytes that its scripts hold.</summary>
    public async Task<double> MegabytesAsync()
    {
        await browser.CallAsync("HeapProfiler.collectGarbage", [], session);
        return (await browser.CallAsync("Runtime.getHeapUsage", [], session))["usedSize"]!.GetValue<double>() / (1 << 20);
    }

    /// <summary>A PNG of what is on the screen.</summary>
    public async Task<byte[]> PictureAsync() => Convert.FromBase64String((await browser.CallAsync("Page.captureScreenshot", new() { ["format"] = "png" }, session))["data"]!.GetValue<string>());
}
