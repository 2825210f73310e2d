#!/bin/sh
# Works through a folder of job files with a Slurm job array. Every task takes jobs until none is left:
#   sbatch study.sh FOLDER --data all.csv --sites 100
# Submit it again after a time limit or a lost node: finished jobs are skipped, and the others go on.
# Without Slurm, start it several times. TRIBUTARY names the command, if it is not on the PATH.
#SBATCH --array=1-8
#SBATCH --cpus-per-task=4
#SBATCH --mem=6G
#SBATCH --requeue
exec "${TRIBUTARY:-tributary}" simulate --workers "${SLURM_CPUS_PER_TASK:-1}" --next-of "$@"
