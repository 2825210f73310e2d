# Invents awkward rows, and writes R's answers on all of them: Rscript answers.R [ROWS [SEED]]
# Needs the packages survival and jsonlite. AnalysesAgainstRTest reads rows.csv and answers.json.
suppressPackageStartupMessages({ library(survival); library(jsonlite) })
given <- as.integer(commandArgs(TRUE))
n <- if (length(given) > 0) given[1] else 300
set.seed(if (length(given) > 1) given[2] else 1)

d <- data.frame(site = sample(c("a", "b", "c"), n, TRUE), age = round(rnorm(n, 60, 10)),
                stamp = round(1.7e9 + rnorm(n, 0, 50), 2), trace = signif(rexp(n) * 1e-9, 4),
                year = sample(1990:2020, n, TRUE), arm = sample(c("x", "y", "z"), n, TRUE),
                years = round(runif(n, 0.1, 9), 2), flat = 0.1)
d$arm[d$site == "c" & d$arm == "z"] <- "y"
risk <- with(d, (age - 60) / 15 + (stamp - 1.7e9) / 100 + trace * 3e8 + (arm == "y"))
d <- transform(d, months = 12 * age + 3, year2 = year^2, year3 = year^3, beds = match(site, letters) * 70.3,
               ill = rbinom(n, 1, plogis(risk - 0.5)), cost = round(1e8 + 30 * risk + rnorm(n, 0, 4), 3),
               visits = rpois(n, years * exp(risk / 2)), cells = rpois(n, exp(risk / 4 + 18 * (arm == "y"))),
               time = ceiling(rexp(n, exp(risk / 2)) * 15) / 10, died = rbinom(n, 1, 0.7))
d$marker <- d$ill * rbinom(n, 1, 0.2)
d$spared <- (1 - d$died) * rbinom(n, 1, 0.4)
d$old <- as.integer(d$age > 60)
d$wild <- replace(round(risk, 2), which(d$ill == 1)[1], 99999)
d$age[sample(n, n / 50)] <- NA
d$arm[sample(n, n / 60)] <- NA
write.csv(d, "rows.csv", row.names = FALSE, quote = FALSE)
d <- read.csv("rows.csv", stringsAsFactors = TRUE)

arm <- "{name: arm, values: [x, y, z]}"
usual <- paste0("covariates: [age, stamp, trace, ", arm, "]")
general <- function(job, formula, family) {
  fit <- suppressWarnings(glm(formula, family, d, maxit = 50))
  # glm's standard errors are those of its last step but one.
  for (again in 1:3) fit <- suppressWarnings(glm(formula, family, d, start = replace(coef(fit), is.na(coef(fit)), 0)))
  terms <- coef(summary(fit))
  width <- if (family == "gaussian") qt(0.975, fit$df.residual) else qnorm(0.975)
  list(job = job, rows = nobs(fit), terms = cbind(terms, terms[, 1] + width * terms[, 2]), aic = AIC(fit),
       statistics = I(if (family == "gaussian") numeric() else fit$null.deviance - fit$deviance))
}
cox <- function(job, formula, ties) {
  fit <- coxph(formula, d, ties = ties, control = coxph.control(eps = 1e-11, toler.chol = 1e-12))
  terms <- na.omit(coef(summary(fit))[, -2])
  # coxph's own Wald test passes over terms whose variance is tiny beside that of another.
  wald <- sum(terms[, 3] * solve(cov2cor(vcov(fit)), terms[, 3]))
  list(job = paste0("method: cox, time: time, event: died, ", job), rows = fit$n, aic = AIC(fit),
       terms = cbind(terms, terms[, 1] + qnorm(0.975) * terms[, 2]),
       statistics = c(2 * diff(fit$loglik), wald, fit$score))
}
regressions <- list(
  general(paste("method: logistic, outcome: ill,", usual), ill ~ age + stamp + trace + arm, "binomial"),
  general("method: logistic, outcome: ill, site-effects: true, covariates: [age, months, flat, {name: arm, values: [x, y, z], reference: y}]",
          ill ~ age + months + flat + relevel(arm, "y") + site, "binomial"),
  general("method: logistic, outcome: ill, covariates: [{name: arm, values: [w, x, y, z]}, wild]", ill ~ arm + wild, "binomial"),
  general("method: logistic, outcome: ill, covariates: [year, year2, year3]", ill ~ year + year2 + year3, "binomial"),
  general(paste("method: linear, outcome: cost,", usual), cost ~ age + stamp + trace + arm, "gaussian"),
  general("method: linear, outcome: age, offset: years, covariates: [year]", age ~ year + offset(years), "gaussian"),
  general(paste("method: poisson, outcome: visits, exposure: years,", usual), visits ~ age + stamp + trace + arm + offset(log(years)), "poisson"),
  general(paste0("method: poisson, outcome: cells, covariates: [age, trace, ", arm, "]"), cells ~ age + trace + arm, "poisson"),
  cox(usual, Surv(time, died) ~ age + stamp + trace + arm + strata(site), "efron"),
  cox("ties: breslow, covariates: [age, beds, trace]", Surv(time, died) ~ age + trace + strata(site), "breslow"))

cut <- transform(d, died = died * (time <= 3), exact = time, time = pmin(ceiling(round(time / 0.3, 9)) * 0.3, 3))
fit <- survfit(Surv(time, died) ~ arm, cut)
survival <- list(points = with(fit, cbind(time, n.risk, n.event, n.censor, surv, surv * std.err, lower, upper)),
                 medians = do.call(cbind, quantile(fit, 0.5)), plain = survdiff(Surv(time, died) ~ arm, cut)$chisq,
                 stratified = survdiff(Surv(exact, died) ~ arm + strata(site), cut)$chisq)

described <- lapply(c(list(all = d), split(d, d$site)), function(part) c(
  lapply(part[c("age", "stamp", "trace", "wild")], function(x) c(
    sum(is.na(x)), mean(x, na.rm = TRUE), sd(x, TRUE), quantile(x, 1:3 / 4, TRUE))),
  list(arm = c(sum(is.na(part$arm)), table(part$arm)))))

writeLines(toJSON(list(regressions = regressions, survival = survival, described = described),
                  digits = I(15), auto_unbox = TRUE, na = "null", pretty = TRUE), "answers.json")
