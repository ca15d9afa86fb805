# Stretches each start of a service on this host, until /run/lab-slow-start is removed. The new process is halted, and let go on
# a few times for a moment, so it advances steadily and answers nobody. Arguments: the name of the process, and the seconds.
use strict;
use warnings;
use POSIX ();

my ($name, $seconds) = @ARGV;
my ($mark, $steps) = ('/run/lab-slow-start', $seconds > 360 ? 20 : 8);

sub text { open(my $file, '<', "/proc/$_[0]") or return ''; local $/; return <$file> // '' }
sub pause { select(undef, undef, undef, $_[0]) }
sub memory { return text("$_[0]/status") =~ /^VmHWM:\s*(\d+)/m ? $1 : 0 }

# The processes of that name that runit or systemd has started. To read all processes in each round would take a sixth of a core.
# One that has been there for seconds will hardly change its name, so it is read in every 50th round only.
my %rounds;
sub servers {
    opendir(my $all, '/proc') or die "/proc: $!\n";
    my @due = grep { /^\d/ && (++$rounds{$_} < 400 || $rounds{$_} % 50 == 0) } readdir $all;
    return grep { text("$_/stat") =~ /\(\Q$name\E\) [^Z] (\d+)/ && text("$1/comm") =~ /^(runsv|systemd)$/ } @due;
}

sub stretch {
    my ($pid) = @_;
    for (1 .. $steps) {
        kill 'STOP', $pid;
        for (1 .. $seconds / $steps * 10) { pause(0.1) if -e $mark && memory($pid) }
        my $before = memory($pid) or return;
        kill 'CONT', $pid;
        for (1 .. 4000) { last if memory($pid) > $before + 128; pause(0.00005) }
    }
}

my %seen = map { $_ => 1 } servers();
open(my $file, '>', $mark) or die "$mark: $!\n";
exit if fork // die "fork: $!\n";
POSIX::setsid();
open($_, '+<', '/dev/null') for *STDIN, *STDOUT, *STDERR;
$0 = 'lab-slow-start';
# root alone may go first on a busy machine
system('chrt', '-p', '-f', '1', $$);
while (-e $mark) {
    stretch($_) for grep { !$seen{$_}++ } servers();
    pause(0.005);
}
