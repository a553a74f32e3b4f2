using Skep.Replication;
using Xunit;

namespace Skep.UnitTests.Replication;

public sealed class DrbdStateTests
{
    private const string Proc = """
        version: 8.4.11 (api:1/proto:86-101)
        srcversion: 96ED19D4C144624490A9AB1

        1000: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----
            ns:8 nr:0 dw:8 dr:0 al:1 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
        1001: cs:SyncTarget ro:Secondary/Primary ds:Inconsistent/UpToDate C r-----
            ns:0 nr:4096 dw:4096 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:8192
        	[======>.............] sync'ed: 37.5% (8192/12288)K
        1002: cs:WFConnection ro:Secondary/Unknown ds:Outdated/DUnknown C r-----
            ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
        1003: cs:Unconfigured
        1004: cs:WFBitMapS ro:Primary/Secondary ds:UpToDate/Consistent C r-----
            ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
        1005: cs:WFReportParams ro:Primary/Unknown ds:UpToDate/DUnknown C s---d-
            ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0

        """;

    [Fact]
    public void Each_device_is_read_from_its_own_lines()
    {
        DrbdState?[] expected =
        [
            new(IsPrimary: true, DiskState.UpToDate) { PeerDisk = DiskState.UpToDate },
            new(IsPrimary: false, DiskState.Inconsistent) { PeerDisk = DiskState.UpToDate, IsPeerPrimary = true, Percent = 37 },
            new(IsPrimary: false, DiskState.Consistent),
            new(IsPrimary: false, DiskState.Diskless) { IsStandAlone = true },
            new(IsPrimary: true, DiskState.UpToDate) { PeerDisk = DiskState.Inconsistent },
            new(IsPrimary: true, DiskState.UpToDate),
            null,
        ];
        Assert.Equal(expected, Enumerable.Range(1000, 7).Select(minor => DrbdState.Parse(Proc, minor)));
    }
}
